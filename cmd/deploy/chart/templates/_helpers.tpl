{{- define "cairn.labels" -}}
{app.kubernetes.io/name: cairn, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
{{- end }}

{{- define "cairn.passwordSecret" -}}
{{ .Values.passwordSecret | default (print .Release.Name "-password") }}
{{- end }}

{{- define "cairn.certificateSecret" -}}
{{ .Values.certificateSecret | default (print .Release.Name "-certificates") }}
{{- end }}

{{- define "cairn.podSecurity" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "cairn.containerSecurity" -}}
{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}
