apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector: {{ include "cairn.labels" . }}
  ports:
    - {name: sql, port: 5432}
    - {name: http, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
spec:
  clusterIP: None
  # Nodes must find each other in order to become ready, and while they drain.
  publishNotReadyAddresses: true
  selector: {{ include "cairn.labels" . }}
  ports:
    - {name: rpc, port: 26357}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels: {{ include "cairn.labels" . }}
  ingress:
    - ports: [{port: sql}, {port: http}]
    - ports: [{port: rpc}]
      from:
        - podSelector:
            matchLabels: {{ include "cairn.labels" . }}
