{{- /* Rejects values that would endanger the cluster. It renders nothing. */}}
{{- $name := include "kvorum.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $initialMembers := int .Values.initialMembers }}
{{- $peers := include "kvorum.peerScheme" . }}
{{- $recovery := .Values.recovery }}

{{- /* Kubernetes accepts a longer name, but then fails to create the pods, whose labels append a hash to it. */}}
{{- if gt (len $name) 52 }}
{{- fail (printf "the name %s exceeds the 52 characters that a StatefulSet can have: choose a shorter release name" $name) }}
{{- end }}
{{- if and $replicas (lt $replicas $initialMembers) }}
{{- fail (printf "%d replicas are fewer than the %d initial members" $replicas $initialMembers) }}
{{- end }}
{{- if regexMatch `"(--?force-new-cluster|ETCD_FORCE_NEW_CLUSTER)` (toJson (list .Values.extraFlags .Values.extraEnv)) }}
{{- fail "--force-new-cluster would turn every pod into a cluster of its own: set recovery.pod instead, as docs/operate/kubernetes.md describes" }}
{{- end }}

{{- range $key := list "peerTls" "networkPolicy" }}
{{- if not (has (get $.Values $key | toString) (list "true" "false" "auto" "")) }}
{{- fail (printf "%s must be true, false, or auto" $key) }}
{{- end }}
{{- end }}
{{- if and .Values.peerTlsSecret (eq (toString .Values.peerTls) "false") }}
{{- fail "peerTlsSecret has no effect with peerTls=false: remove one of them" }}
{{- end }}

{{- if not (regexMatch "^(s3://[^'@?]+|/[^']+)?$" (include "kvorum.archive" .)) }}
{{- fail "archive.url must be s3://bucket/prefix or an absolute path; credentials belong in archive.credentialsSecret" }}
{{- end }}
{{- if not (regexMatch "^(age1[0-9a-z]+(,age1[0-9a-z]+)*)?$" (join "," .Values.archive.recipients)) }}
{{- fail "archive.recipients must be public age keys, which start with age1" }}
{{- end }}

{{- if or $recovery.id $recovery.pod $recovery.source }}
{{- if not (regexMatch "^[a-z][-a-z0-9]*[a-z0-9]$" (toString $recovery.id)) }}
{{- fail "recovery.id must be a name of lowercase letters, digits and hyphens, such as incident-7" }}
{{- end }}
{{- if not (regexMatch (printf "^%s-(0|[1-9][0-9]*)$" $name) (toString $recovery.pod)) }}
{{- fail (printf "recovery.pod must name a pod, such as %s-0" $name) }}
{{- end }}
{{- if not (regexMatch "^(data(-[0-9A-Z]+)?|s3://[^'@?]+|/[^']+)$" (toString $recovery.source)) }}
{{- fail "recovery.source must be \"data\", \"data-TIME\", s3://bucket/prefix, or the absolute path of an archive or a backup" }}
{{- end }}
{{- /* In a directory, the name starts with that of any member, URL-encoded. */}}
{{- if not (and (kindIs "string" $recovery.incarnation) (regexMatch `^(([-\w.*+%]+/)?[0-9a-f]{16}[-.~0-9a-f]*)?$` (toString $recovery.incarnation))) }}
{{- fail "recovery.incarnation must be a string, as shown by kvorum snapshot list: use --set-string" }}
{{- end }}
{{- if not (regexMatch `^( --to-revision=[1-9][0-9]*([+][0-9]+)?| --to-time=[-0-9]{10}T[0-9:.]+(Z|[-+][0-9:]+))?( --incarnation=\S+)?$` (include "kvorum.recoveryPoint" .)) }}
{{- fail "recovery.point must be \"latest\", a revision, or a time such as 2026-03-01T14:05:00Z" }}
{{- end }}
{{- end }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if ne .metadata.annotations.initialMembers (toString $initialMembers) }}
{{- fail (printf "the cluster was bootstrapped with %s members, not %d: set initialMembers=%s" .metadata.annotations.initialMembers $initialMembers .metadata.annotations.initialMembers) }}
{{- end }}
{{- $before := default "http" .metadata.annotations.peers }}
{{- if and (eq $before "http") (eq $peers "https") }}
{{- if ne (toString $.Values.peerTls) "true" }}
{{- fail "the members use plaintext: to switch them to peerTlsSecret, also set peerTls=true, as docs/operate/kubernetes.md describes" }}
{{- end }}
{{- if or (ne (int .status.readyReplicas) $replicas) (ne (int .spec.replicas) $replicas) (has $replicas (list 0 2)) }}
{{- fail "the members switch to peer TLS one at a time, and need a quorum meanwhile: all must be ready, replicas must not change, and it cannot be 2" }}
{{- end }}
{{- else if eq $before "https" }}
{{- if eq $peers "http" }}
{{- fail "peer TLS cannot be turned off: the members would no longer reach each other" }}
{{- end }}
{{- $wasGenerated := not (empty (lookup "v1" "Secret" $.Release.Namespace (include "kvorum.generatedSecret" $))) }}
{{- if and (ne $wasGenerated (empty $.Values.peerTlsSecret)) (or .spec.replicas .status.replicas) }}
{{- fail "the members would not trust each other's certificates during the rollout: keep peerTlsSecret as it was, or first upgrade with replicas=0, and wait until the pods are gone" }}
{{- end }}
{{- end }}
{{- if and $replicas (le (mul 2 $replicas) .spec.replicas) }}
{{- fail (printf "%d of %d members are no majority: remove fewer at once" $replicas .spec.replicas) }}
{{- end }}
{{- if and $recovery.id (ne (default "" .metadata.annotations.recovery) (include "kvorum.recovery" $)) }}
{{- if lookup "v1" "ConfigMap" $.Release.Namespace (include "kvorum.recoveryRecord" $) }}
{{- fail (printf "the recovery %s is already complete: choose another recovery.id" $recovery.id) }}
{{- end }}
{{- if or .spec.replicas .status.replicas }}
{{- fail "a recovery requires that all pods are stopped: first upgrade with replicas=0, and wait until they are gone" }}
{{- end }}
{{- end }}
{{- if ne (empty (include "kvorum.archiveSize" $)) (lt (len .spec.volumeClaimTemplates) 2) }}
{{- fail (printf "Kubernetes cannot add or remove the archive's volume in a running cluster: keep archive.url and archive.size as they were, or first run kubectl delete statefulset -n %s %s --cascade=orphan" $.Release.Namespace $name) }}
{{- end }}
{{- end }}
