{{- $records := list (include "kvorum.bootstrapMarker" .) }}
{{- if .Values.recovery.id }}
{{- $records = append $records (include "kvorum.recoveryRecord" .) }}
{{- end }}
{{- range $records }}
{{- if and (int $.Values.replicas) (not (lookup "v1" "ConfigMap" $.Release.Namespace .)) }}
---
# Records an event that must not be repeated, even if every volume is lost. As a hook, it is created only after the membership job
# has seen the cluster serve, and it outlives the release, as the volumes do.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ . }}
  labels: {{- include "kvorum.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
data:
  done: "true"
  {{- include "kvorum.protection" $ | nindent 2 }}
{{- end }}
{{- end }}
