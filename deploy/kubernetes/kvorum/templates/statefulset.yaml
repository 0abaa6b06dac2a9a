{{- $name := include "kvorum.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $initialMembers := int .Values.initialMembers }}
{{- $domain := include "kvorum.domain" . }}
{{- $clients := include "kvorum.scheme" .Values.clientTlsSecret }}
{{- $peers := include "kvorum.scheme" .Values.peerTlsSecret }}
{{- $credentials := include "kvorum.credentials" . | fromYaml }}
{{- if lt $replicas $initialMembers }}
{{- fail (printf "%d replicas are fewer than the %d initial members, which could return with empty disks and bootstrap a second cluster" $replicas $initialMembers) }}
{{- end }}
{{- if and (lt $initialMembers 3) (gt $replicas $initialMembers) }}
{{- fail "a cluster with fewer than 3 initial members cannot grow: if those lost their volumes, they could bootstrap a second cluster" }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if ne .metadata.annotations.initialMembers (toString $initialMembers) }}
{{- fail (printf "the cluster was bootstrapped with %s members, not %d: set initialMembers=%s" .metadata.annotations.initialMembers $initialMembers .metadata.annotations.initialMembers) }}
{{- end }}
{{- if ne (default "http" .metadata.annotations.peers) $peers }}
{{- fail "peerTlsSecret cannot be added to or removed from a running cluster: the members would no longer reach each other" }}
{{- end }}
{{- if le (mul 2 $replicas) .spec.replicas }}
{{- fail (printf "%d of %d members are no majority: remove fewer at once" $replicas .spec.replicas) }}
{{- end }}
{{- if and $.Values.backups.size (lt (len .spec.volumeClaimTemplates) 2) }}
{{- fail (printf "Kubernetes cannot add the disk for backups to a running cluster: set backups.size=\"\", or first run kubectl delete statefulset -n %s %s --cascade=orphan" $.Release.Namespace $name) }}
{{- end }}
{{- end }}
{{- $initialCluster := list }}
{{- range until $initialMembers }}
{{- $initialCluster = append $initialCluster (printf "%s-%d=%s://%s-%d.%s:2380" $name . $peers $name . $domain) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "kvorum.labels" . | nindent 4 }}
  annotations:
    initialMembers: {{ $initialMembers | quote }}
    peers: {{ $peers }}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ $name }}-peers
  # No member becomes ready before all initial members are running.
  podManagementPolicy: Parallel
  # Deletes a removed member's volume, whose stale data would prevent it from rejoining.
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Delete
    whenDeleted: Retain
  selector:
    matchLabels: {{- include "kvorum.labels" . | nindent 6 }}
  template:
    # Nothing in this template may depend on the replica count. Otherwise scaling would restart all members.
    metadata:
      labels: {{- include "kvorum.labels" . | nindent 8 }}
    spec:
      {{- include "kvorum.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kvorum.labels" . | nindent 20 }}
      containers:
        - {{- include "kvorum.container" . | nindent 10 }}
          workingDir: /var/lib/kvorum
          command:
            - bash
            - -c
            - |
              host=$HOSTNAME.{{ $domain }}

              # The initial members bootstrap the cluster, and later members join it. Any member that has lost its data replaces itself.
              if ((${HOSTNAME##*-} >= {{ $initialMembers }})); then
                set -- --join={{ include "kvorum.url" . }} "$@"
              else
                set -- --initial-cluster={{ join "," $initialCluster }} --initial-cluster-token={{ .Release.Name }} "$@"
              fi
              {{- with .Values.backups }}
              {{- if .size }}
              set -- --snapshot-dir=/var/backups/kvorum --snapshot-interval={{ .interval }} --snapshot-keep={{ .keep }} "$@"
              {{- end }}
              {{- end }}
              exec kvorum server --name="$HOSTNAME" --data-dir=data --auto-replace --listen-metrics-urls=http://0.0.0.0:2381 \
                --listen-client-urls={{ $clients }}://0.0.0.0:2379 --advertise-client-urls="{{ $clients }}://$host:2379" \
                --listen-peer-urls={{ $peers }}://0.0.0.0:2380 --initial-advertise-peer-urls="{{ $peers }}://$host:2380" "$@"
            - kvorum
          args: {{ toJson .Values.extraFlags }}
          env: {{ toJson (concat (default list $credentials.env) .Values.extraEnv) }}
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            # Health and metrics. Always plaintext, because probes have no client certificate.
            - name: metrics
              containerPort: 2381
          # A member responds as soon as its JVM has started, even without a quorum.
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - name: data
              mountPath: /var/lib/kvorum
            {{- if .Values.backups.size }}
            - name: backups
              mountPath: /var/backups/kvorum
            {{- end }}
            {{- with concat (default list $credentials.mounts) .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes: {{ toJson (concat (default list $credentials.volumes) .Values.extraVolumes) }}
  volumeClaimTemplates:
    {{- range $disk, $size := dict "data" .Values.storage.size "backups" .Values.backups.size }}
    {{- if $size }}
    - metadata:
        name: {{ $disk }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $size }}
    {{- end }}
    {{- end }}
