# The number of members. A quorum must survive a scale-down: remove at most two of five members at a time. 0 stops all members,
# and removes none. Volumes are never deleted.
replicas: 3

# The number of members that bootstrap the cluster. Never change it after installation.
initialMembers: 3

image: kvorum:0.1.0

# These go into the pods of the members and of the Job that runs after an upgrade, as the fields with the same names.
imagePullSecrets: []
priorityClassName: ""
nodeSelector: {}
tolerations: []

# The members are spread evenly over the zones if possible. With true, a member stays pending rather than unbalance them, and needs
# a node with a zone label.
requireZones: false

# Resources per member. The JVM heap gets a quarter of the memory. Half a core covers a restart at 200 requests per second.
resources:
  requests:
    cpu: 500m
    memory: 256Mi
  limits:
    memory: 1Gi

# Each member's data volume. This size suffices for the default quota and undo window of 2 GiB each: see "Disk" in
# docs/operate/sizing.md. On a smaller volume, undo reaches less far. An empty storageClass selects the default.
storage:
  size: 10Gi
  storageClass: ""

# Continuous backups, to a bucket or to a volume. See "Backups" in docs/operate/kubernetes.md.
archive:
  # s3://bucket/prefix, or the path of a directory in extraVolumeMounts. If it is empty, each member gets a dedicated volume.
  url: ""
  # The size of that volume, which needs room for `keep` + 3 copies of the store, and for all writes since the oldest of them.
  # Kubernetes cannot add it to a running cluster, or remove it. Without a URL or a size, there are no backups.
  size: 16Gi
  # The public age keys to encrypt to.
  recipients: []
  # A secret whose entries become environment variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
  credentialsSecret: ""
  # The interval between uploads of changes. 0 archives only base backups.
  interval: 1s
  # The interval between base backups, and how many to retain. For a large store, set 0 and 24: bases then follow the changes,
  # and a day is retained.
  baseInterval: 4h
  keep: 6

# An existing service account for all pods, for example one that has access to the archive's bucket.
serviceAccountName: ""

# Rebuilds the cluster from one pod, after quorum loss or from a backup. Follow docs/operate/kubernetes.md.
recovery:
  # A new name for each recovery. Each takes effect once, so these values can stay set.
  id: ""
  # The pod that starts the new cluster. The others join it.
  pod: ""
  # "data" for that pod's data directory, "data-TIME" for one of its earlier ones, s3://bucket/prefix, or the path of an archive or a
  # backup file in that pod.
  source: ""
  # The next three apply only to an archive. What to restore: "latest", a revision, or a time such as 2026-03-01T14:05:00Z.
  point: latest
  # Required if the archive has several incarnations.
  incarnation: ""
  # A secret whose entry `identity` is the private age key. Only the recovery container mounts it. Delete it after the recovery.
  identitySecret: ""
  # Additional flags for `kvorum snapshot restore`.
  flags: []

# Secrets that enable client and peer TLS. They contain tls.crt, tls.key and ca.crt, as written by cert-manager. docs/operate/tls.md
# lists the names that the certificates must cover. Without peerTlsSecret, the chart generates the peers' certificate.
clientTlsSecret: ""
peerTlsSecret: ""

# Whether members authenticate each other with TLS, and whether a NetworkPolicy admits only members to their peer port. With auto, a new
# cluster has both, and an existing one keeps what it has. See "Protect the peer port" in docs/operate/kubernetes.md.
peerTls: auto
networkPolicy: auto

# A secret with the username and password of a user with the root role. Members need it to join or to replace themselves once
# authentication is enabled. See docs/operate/auth.md.
rootSecret: ""

# Creates a ServiceMonitor for the Prometheus Operator, which may require specific labels.
serviceMonitor:
  enabled: false
  labels: {}

# Additional flags for `kvorum server`, such as --auto-compaction-retention=8h
extraFlags: []

# Environment variables, such as KVORUM_JAVA_OPTS. A setting must not be given both here (ETCD_… or KVORUM_…) and as a flag.
extraEnv: []

extraVolumes: []
extraVolumeMounts: []
