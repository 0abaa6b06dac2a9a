{{- $name := include "kvorum.name" . }}
{{- $credentials := include "kvorum.credentials" . | fromYaml }}
{{- $env := concat (default list $credentials.env) .Values.extraEnv }}
{{- $mounts := list (dict "name" "data" "mountPath" "/var/lib/kvorum") }}
{{- if include "kvorum.archiveSize" . }}
{{- $mounts = append $mounts (dict "name" "backups" "mountPath" "/var/backups/kvorum") }}
{{- end }}
{{- $mounts = concat $mounts (default list $credentials.mounts) .Values.extraVolumeMounts }}
{{- $volumes := concat (default list $credentials.volumes) .Values.extraVolumes }}
{{- $recoveryMounts := $mounts }}
{{- if and .Values.recovery.id .Values.recovery.identitySecret }}
{{- /* Optional, so that pods still start once the secret has been deleted. */}}
{{- $volumes = append $volumes (dict "name" "identity" "secret" (dict "secretName" .Values.recovery.identitySecret "optional" true)) }}
{{- $recoveryMounts = append $mounts (dict "name" "identity" "mountPath" "/etc/kvorum/archive") }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "kvorum.labels" . | nindent 4 }}
  annotations:
    initialMembers: {{ int .Values.initialMembers | quote }}
    {{- include "kvorum.protection" . | nindent 4 }}
    {{- if .Values.recovery.id }}
    recovery: {{ include "kvorum.recovery" . | quote }}
    {{- end }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-peers
  # No member becomes ready before all initial members are running.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kvorum.labels" . | nindent 6 }}
  template:
    # Nothing in this template may depend on the replica count. Otherwise scaling would restart all members.
    metadata:
      labels: {{- include "kvorum.labels" . | nindent 8 }}
    spec:
      {{- include "kvorum.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (default false .Values.requireZones) }}
          labelSelector:
            matchLabels: {{- include "kvorum.labels" . | nindent 14 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "kvorum.labels" . | nindent 20 }}
      {{- if .Values.recovery.id }}
      initContainers:
        - name: recovery
          {{- include "kvorum.container" . | nindent 10 }}
          workingDir: /var/lib/kvorum
          command:
            - bash
            - -c
            - | {{- include "kvorum.recover" . | nindent 14 }}
            - recovery
          args: {{ toJson .Values.recovery.flags }}
          env:
            - name: RECOVERED
              valueFrom: {configMapKeyRef: {name: {{ include "kvorum.recoveryRecord" . }}, key: done, optional: true}}
            {{- with $env }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.archive.credentialsSecret }}
          envFrom: [{secretRef: {name: {{ . }}}}]
          {{- end }}
          volumeMounts: {{ toJson $recoveryMounts }}
      {{- end }}
      containers:
        - name: kvorum
          {{- include "kvorum.container" . | nindent 10 }}
          workingDir: /var/lib/kvorum
          command:
            - bash
            - -c
            - | {{- include "kvorum.start" . | nindent 14 }}
            - kvorum
          args: {{ toJson .Values.extraFlags }}
          env:
            - name: FORMED
              {{- if .Values.recovery.id }}
              value: "true"
              {{- else }}
              valueFrom: {configMapKeyRef: {name: {{ include "kvorum.bootstrapMarker" . }}, key: done, optional: true}}
              {{- end }}
            {{- with $env }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.archive.credentialsSecret }}
          envFrom: [{secretRef: {name: {{ . }}}}]
          {{- end }}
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
          volumeMounts: {{ toJson $mounts }}
      volumes: {{ toJson $volumes }}
  volumeClaimTemplates:
    {{- range $disk, $size := dict "data" .Values.storage.size "backups" (include "kvorum.archiveSize" .) }}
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
