{{- /* The volumes outlast the release, so the secrets that belong to their data do too. */ -}}
{{- if not .Values.passwordSecret }}
{{- $old := lookup "v1" "Secret" .Release.Namespace (include "cairn.passwordSecret" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cairn.passwordSecret" . }}
  annotations: {helm.sh/resource-policy: keep}
data: {{ $old.data | default (dict "password" (randAlphaNum 32 | b64enc)) | toJson }}
{{- end }}
{{- if not .Values.certificateSecret }}
{{- $old := lookup "v1" "Secret" .Release.Namespace (include "cairn.certificateSecret" .) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "cairn.certificateSecret" . }}
  annotations: {helm.sh/resource-policy: keep}
{{- if $old }}
data: {{ toJson $old.data }}
{{- else }}
{{- $service := print .Release.Name "." .Release.Namespace }}
{{- $hosts := list (print "*." .Release.Name "-peers") .Release.Name $service (print $service ".svc") "localhost" }}
{{- $ca := genCA "Cairn CA" 3650 }}
{{- $node := genSignedCert "node" nil (append $hosts (print $service ".svc.cluster.local")) 3650 $ca }}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  node.crt: {{ b64enc $node.Cert }}
  node.key: {{ b64enc $node.Key }}
{{- end }}
{{- end }}
