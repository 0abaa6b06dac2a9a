# The number of members. A majority must remain when the cluster shrinks: of five members, no more than two may be removed at once.
replicas: 3

# The number of members with which the cluster starts. It must never change afterwards.
founders: 3

image: kvorum:0.1.0

# The resources of each member. A quarter of the memory is used for the JVM's heap.
resources:
  requests:
    cpu: 250m
    memory: 256Mi
  limits:
    memory: 1Gi

# The disk of each member. An empty storageClass means the default one.
storage:
  size: 8Gi
  storageClass: ""

# Each member writes backups by itself, to a disk of its own. A backup is about as large as the store. These sizes are enough for stores
# of up to 2 GiB, which is the default quota. An empty size means no backups and no disk.
#
# Kubernetes cannot add this disk to a running cluster: see "Backups on Kubernetes" in docs/operate/backup.md.
backups:
  size: 16Gi
  interval: 4h
  keep: 6

# Secrets that turn on TLS for clients and between members. They contain tls.crt, tls.key and ca.crt, as cert-manager writes them.
# docs/operate/tls.md says for which names the certificates must be valid. TLS between members cannot be turned on later.
clientTlsSecret: ""
peerTlsSecret: ""

# A secret with the username and the password of a user who has the role root. Members cannot join without it once the cluster has users.
# docs/operate/auth.md shows how to add them.
rootSecret: ""

# Makes the Prometheus operator read the metrics. Depending on its configuration, it may need certain labels.
serviceMonitor:
  enabled: false
  labels: {}

# Further flags of `kvorum server`, such as --auto-compaction-retention=8h
extraFlags: []

# Environment variables, such as KVORUM_JAVA_OPTS. A setting must not be given both here (ETCD_…) and as a flag.
extraEnv: []

extraVolumes: []
extraVolumeMounts: []
