{{- if lt (int .Values.replicas) 3 }}{{ fail "replicas must be at least 3 to survive the loss of a node" }}{{ end }}
{{- /* --join lists all nodes, so that a single surviving volume prevents the creation of a second cluster. */}}
{{- $join := list }}
{{- range until (int .Values.replicas) }}
{{- $join = append $join (printf "%s-%d.%[1]s-peers:26357" $.Release.Name .) }}
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "cairn.labels" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # No node is ready without a quorum, so all must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{ include "cairn.labels" . }}
  template:
    metadata:
      labels: {{ include "cairn.labels" . }}
    spec:
      {{- include "cairn.podSecurity" . | nindent 6 }}
      # This must exceed the sum of --drain-notice, --drain-pool-wait and --drain-timeout by at least 20 seconds.
      terminationGracePeriodSeconds: 90
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "cairn.labels" . }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.whenZonesAreUneven }}
          labelSelector:
            matchLabels: {{ include "cairn.labels" . }}
      containers:
        - name: cairn
          image: {{ .Values.image | quote }}
          args:
            - --certs-dir=/etc/cairn/certs
            - --advertise-rpc=$(POD_NAME).{{ .Release.Name }}-peers:26357
            - --join={{ join "," $join }}
            - --default-isolation={{ .Values.defaultIsolation }}
            - --log-format=json
            {{- range .Values.flags }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: POSTGRES_USER, value: {{ .Values.user | quote }}}
            - {name: POSTGRES_DB, value: {{ .Values.database | quote }}}
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ include "cairn.passwordSecret" . }}, key: password}
          {{- with .Values.backup.secret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: sql, containerPort: 5432}
            - {name: rpc, containerPort: 26357}
            - {name: http, containerPort: 8080}
          readinessProbe:
            httpGet: {scheme: HTTPS, port: http, path: "/health?ready=1"}
            # Three failures must take less than --drain-notice.
            periodSeconds: 2
            timeoutSeconds: 3
          # This probe waits five minutes, because restarting a node that is only busy moves its load to the others.
          livenessProbe:
            httpGet: {scheme: HTTPS, port: http, path: /health}
            timeoutSeconds: 10
            failureThreshold: 30
          resources: {{ toJson .Values.resources }}
          securityContext: {{ include "cairn.containerSecurity" . }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: certs, mountPath: /etc/cairn/certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: certs
          secret: {secretName: {{ include "cairn.certificateSecret" . }}, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
