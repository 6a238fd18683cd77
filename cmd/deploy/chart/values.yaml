# See docs/how-to/deploy.md.

image: localhost/cairn:local
imagePullSecrets: []

# Decommission a node before you lower this number.
replicas: 3

# These three apply only when the cluster is created.
user: postgres
database: postgres
# The application must retry transactions at repeatable-read and serializable.
defaultIsolation: read-committed

# The chart generates the password and the certificates unless you name your own secrets. Do that if a tool renders the
# chart without access to Kubernetes, as "helm template" does, because each rendering would generate new ones.
passwordSecret: "" # with the key password
certificateSecret: "" # with the keys ca.crt, node.crt and node.key

storage:
  size: 100Gi
  className: ""

resources:
  requests: {cpu: "2", memory: 8Gi}
  limits: {memory: 8Gi}

# DoNotSchedule keeps a pod pending rather than putting too many into one zone. It needs machines with zone labels.
whenZonesAreUneven: ScheduleAnyway
nodeSelector: {}
tolerations: []

# Further flags of "cairn container".
flags: []

backup:
  # A location such as s3://bucket/prefix turns on hourly backups and a continuous archive.
  location: ""
  retention: 30 days
  # A secret with the key passphrase, and AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY unless the nodes have a role.
  secret: ""
