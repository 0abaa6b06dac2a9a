{{- define "kvorum.name" -}}
{{ contains "kvorum" .Release.Name | ternary .Release.Name (printf "%s-kvorum" .Release.Name) }}
{{- end }}

{{- /* The parent domain of the members' DNS names. */}}
{{- define "kvorum.domain" -}}
{{ include "kvorum.name" . }}-peers.{{ .Release.Namespace }}.svc
{{- end }}

{{- /* The URL for clients. */}}
{{- define "kvorum.url" -}}
{{ include "kvorum.scheme" .Values.clientTlsSecret }}://{{ include "kvorum.name" . }}.{{ .Release.Namespace }}.svc:2379
{{- end }}

{{- define "kvorum.scheme" -}}
{{ empty . | ternary "http" "https" }}
{{- end }}

{{- /* How the peer port is protected unless the values say otherwise, as JSON. A new cluster gets every protection. An existing one
keeps what it has, because an upgrade must not cut its members off. Its StatefulSet tells what that is, or else the bootstrap marker,
which outlives the release along with the volumes. Both lack the entries that are newer than they are. */}}
{{- define "kvorum.installed" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.name" .) }}
{{- $marker := lookup "v1" "ConfigMap" .Release.Namespace (include "kvorum.bootstrapMarker" .) }}
{{- if $set }}{{ toJson $set.metadata.annotations }}
{{- else if lookup "v1" "Secret" .Release.Namespace (include "kvorum.generatedSecret" .) }}{{ toJson (merge (dict "peers" "https") (default dict $marker.data)) }}
{{- else if or $marker .Release.IsUpgrade }}{{ toJson (default dict $marker.data) }}
{{- else }}{"peers": "https", "networkPolicy": "true"}
{{- end }}
{{- end }}

{{- define "kvorum.peerScheme" -}}
{{- $setting := toString .Values.peerTls }}
{{- if or .Values.peerTlsSecret (eq $setting "true") }}https
{{- else if eq $setting "false" }}http
{{- else }}{{ default "http" (include "kvorum.installed" . | fromJson).peers }}
{{- end }}
{{- end }}

{{- define "kvorum.hasNetworkPolicy" -}}
{{- $setting := toString .Values.networkPolicy }}
{{- if has $setting (list "true" "false") }}{{ $setting }}
{{- else }}{{ default "false" (include "kvorum.installed" . | fromJson).networkPolicy }}
{{- end }}
{{- end }}

{{- /* The entries that "kvorum.installed" reads. */}}
{{- define "kvorum.protection" -}}
peers: {{ include "kvorum.peerScheme" . }}
networkPolicy: {{ include "kvorum.hasNetworkPolicy" . | quote }}
{{- end }}

{{- define "kvorum.generatedSecret" -}}
{{ include "kvorum.name" . }}-generated-peer-tls
{{- end }}

{{- define "kvorum.generatesPeerSecret" -}}
{{ if and (not .Values.peerTlsSecret) (eq (include "kvorum.peerScheme" .) "https") }}true{{ end }}
{{- end }}

{{- /* The names of the ConfigMaps in records.yaml. */}}
{{- define "kvorum.bootstrapMarker" -}}
{{ include "kvorum.name" . }}-formed
{{- end }}

{{- define "kvorum.recoveryRecord" -}}
{{ include "kvorum.name" . }}-recovered-{{ .Values.recovery.id }}
{{- end }}

{{- define "kvorum.recovery" -}}
{{ with .Values.recovery }}{{ .id }} from {{ .pod }}:{{ .source }}{{ end }}{{ include "kvorum.recoveryPoint" . }}
{{- end }}

{{- /* The flags that select what to restore from an archive. Helm turns numbers into floats, which would print with an exponent. */}}
{{- define "kvorum.recoveryPoint" -}}
{{- with .Values.recovery }}
{{- $point := kindIs "float64" .point | ternary (int64 .point) .point | toString }}
{{- if regexMatch "^[0-9]+([+][0-9]+)?$" $point }} --to-revision={{ $point }}{{ else if ne $point "latest" }} --to-time={{ $point }}{{ end }}
{{- with .incarnation }} --incarnation={{ . }}{{ end }}
{{- end }}
{{- end }}

{{- /* The size of each member's volume for the archive, if it has one. */}}
{{- define "kvorum.archiveSize" -}}
{{ with .Values.archive }}{{ if not .url }}{{ .size }}{{ end }}{{ end }}
{{- end }}

{{- /* The value of --archive, if any. */}}
{{- define "kvorum.archive" -}}
{{ with .Values.archive }}{{ if or .url .size }}{{ default "/var/backups/kvorum" .url }}{{ end }}{{ end }}
{{- end }}

{{- /* The labels that select the pods of the members. */}}
{{- define "kvorum.labels" -}}
app.kubernetes.io/name: kvorum
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- /* Certificate volumes, and the variables that pass their paths and the user credentials to `kvorum server` and `kvorum ctl`.

All members have the same certificate, which is valid for the names of all members. So the name of the first member distinguishes it
from certificates of clients. It cannot contain the addresses of the pods, because they change. */}}
{{- define "kvorum.credentials" -}}
{{- $peerSecret := empty (include "kvorum.generatesPeerSecret" .) | ternary .Values.peerTlsSecret (include "kvorum.generatedSecret" .) -}}
env:
  {{- if .Values.clientTlsSecret }}
  - {name: ETCD_CERT_FILE, value: /etc/kvorum/client/tls.crt}
  - {name: ETCD_KEY_FILE, value: /etc/kvorum/client/tls.key}
  - {name: ETCD_TRUSTED_CA_FILE, value: /etc/kvorum/client/ca.crt}
  - {name: ETCDCTL_CERT, value: /etc/kvorum/client/tls.crt}
  - {name: ETCDCTL_KEY, value: /etc/kvorum/client/tls.key}
  - {name: ETCDCTL_CACERT, value: /etc/kvorum/client/ca.crt}
  {{- end }}
  {{- if $peerSecret }}
  - {name: ETCD_PEER_CERT_FILE, value: /etc/kvorum/peer/tls.crt}
  - {name: ETCD_PEER_KEY_FILE, value: /etc/kvorum/peer/tls.key}
  - {name: ETCD_PEER_TRUSTED_CA_FILE, value: /etc/kvorum/peer/ca.crt}
  - {name: ETCD_PEER_CERT_ALLOWED_HOSTNAME, value: {{ include "kvorum.name" . }}-0.{{ include "kvorum.domain" . }}}
  - {name: ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION, value: 'true'}
  {{- end }}
  {{- if .Values.rootSecret }}
  {{- range tuple "KVORUM_JOIN" "ETCDCTL" }}
  - {name: {{ . }}_USER, valueFrom: {secretKeyRef: {name: {{ $.Values.rootSecret }}, key: username}}}
  - {name: {{ . }}_PASSWORD, valueFrom: {secretKeyRef: {name: {{ $.Values.rootSecret }}, key: password}}}
  {{- end }}
  {{- end }}
mounts:
  {{- if .Values.clientTlsSecret }}
  - {name: client-certificates, mountPath: /etc/kvorum/client}
  {{- end }}
  {{- if $peerSecret }}
  - {name: peer-certificates, mountPath: /etc/kvorum/peer}
  {{- end }}
volumes:
  {{- with .Values.clientTlsSecret }}
  - {name: client-certificates, secret: {secretName: {{ . }}}}
  {{- end }}
  {{- with $peerSecret }}
  - {name: peer-certificates, secret: {secretName: {{ . }}}}
  {{- end }}
{{- end }}

{{- /* With service links, Kubernetes would set ETCD_… variables for a release called etcd, and Kvorum would read them as settings. */}}
{{- define "kvorum.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- range $field := list "serviceAccountName" "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
securityContext:
  runAsNonRoot: true
  {{- /* OpenShift assigns these IDs from the namespace's range, and rejects others. */}}
  {{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
  runAsUser: 2379
  runAsGroup: 2379
  fsGroup: 2379
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- end }}

{{- define "kvorum.container" -}}
image: {{ .Values.image }}
resources: {{ toJson .Values.resources }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities:
    drop: [ALL]
{{- end }}
