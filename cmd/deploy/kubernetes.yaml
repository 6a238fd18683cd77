# A secure cluster of three nodes. It needs the secret cairn-node; see docs/how-to/deploy.md.
apiVersion: v1
kind: Service
metadata:
  name: cairn
spec:
  selector: {app.kubernetes.io/name: cairn}
  ports:
    - {name: sql, port: 26257}
    - {name: http, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: cairn-peers
spec:
  clusterIP: None
  # Nodes must find each other in order to become ready, and while they drain.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: cairn}
  ports:
    - {name: rpc, port: 26357}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cairn
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: cairn}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cairn
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: cairn}
  ingress:
    - ports: [{port: sql}, {port: http}]
    - ports: [{port: rpc}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: cairn}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cairn
spec:
  serviceName: cairn-peers
  replicas: 3
  # No node is ready without a quorum, so all must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: cairn}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cairn}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # This must exceed the sum of --drain-notice, --drain-pool-wait and --drain-timeout by at least 20 seconds.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: cairn}
      containers:
        - name: cairn
          image: localhost/cairn:local
          args:
            - start
            - --store=/var/lib/cairn/store
            - --certs-dir=/etc/cairn/certs
            - --listen=0.0.0.0:26257
            - --rpc=0.0.0.0:26357
            - --http=0.0.0.0:8080
            - --advertise-rpc=$(POD_NAME).cairn-peers:26357
            - --join=cairn-0.cairn-peers:26357,cairn-1.cairn-peers:26357,cairn-2.cairn-peers:26357
            - --log-format=json
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: sql, containerPort: 26257}
            - {name: rpc, containerPort: 26357}
            - {name: http, containerPort: 8080}
          # There is no liveness probe, because restarting a busy node moves its load to the others.
          readinessProbe:
            httpGet: {scheme: HTTPS, port: http, path: "/health?ready=1"}
            # Three failures must take less than --drain-notice.
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            requests: {cpu: "2", memory: 8Gi}
            limits: {memory: 8Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: certs, mountPath: /etc/cairn/certs, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: certs
          secret: {secretName: cairn-node, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
