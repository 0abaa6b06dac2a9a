{{- /* What a member's scripts share. The working directory is the data volume, and `data` is the data directory. */}}
{{- define "kvorum.functions" -}}
set -euo pipefail
shopt -s nullglob
trap 'exit 143' TERM # process 1 has no default handler
host=$HOSTNAME.{{ include "kvorum.domain" . }}
peer_url={{ include "kvorum.peerScheme" . }}://$host:2380

await() { until "${@:2}"; do echo "waiting for $1" && sleep 5; done; }

# Fails fast while no pod is ready, whereas a command would retry until its timeout.
has_endpoints() { timeout 5 bash -c ': </dev/tcp/{{ include "kvorum.name" . }}.{{ .Release.Namespace }}.svc/2379' 2>/dev/null; }
ctl() { kvorum ctl --endpoints={{ include "kvorum.url" . }} --command-timeout=30s "$@"; }

# Sets $members. The read is linearizable, so it succeeds only if a cluster with a quorum is serving.
list_members() { has_endpoints && members=$(ctl member list); }
is_listed() { [[ $members == *", $HOSTNAME, "* || $members == *"//$host:2380"* ]]; }

has_room() { local copies=(data-*) && ((${#copies[@]} < 3)); }
quarantine() {
  [[ -e data ]] || return 0
  await "an operator to delete one of $PWD/data-*" has_room
  mv -vT data "data-$(date -u +%Y%m%dT%H%M%SZ)"
}
{{- end }}

{{- /* Prepares a volume for the recovered cluster, once. It can be interrupted at any point. */}}
{{- define "kvorum.recover" -}}
{{ include "kvorum.functions" . }}

recovery=recovery-{{ .Values.recovery.id }}
source={{ squote .Values.recovery.source }}

restore() {
  rm -rf recovery.tmp
  mkdir recovery.tmp
  if [[ $source == data* ]]; then
    kvorum snapshot save recovery.tmp/backup.db --data-dir="$source"
    source=recovery.tmp/backup.db
  fi
  [[ $source == s3://* ]] || await "the backup $source" test -e "$source"
  if [[ ! -f $source ]]; then # an archive
    set --{{ include "kvorum.recoveryPoint" . | replace "*" `\*` }} "$@"
    {{- with .Values.recovery.identitySecret }}
    await "the entry 'identity' in the secret {{ . }}" test -e /etc/kvorum/archive/identity
    set -- --identity=/etc/kvorum/archive/identity "$@"
    {{- end }}
  fi
  kvorum snapshot restore "$source" --data-dir=recovery.tmp/data --name="$HOSTNAME" --initial-cluster="$HOSTNAME=$peer_url" \
    --initial-advertise-peer-urls="$peer_url" --initial-cluster-token={{ .Release.Name }}-$recovery "$@"
  mv recovery.tmp/data $recovery.new
  rm -r recovery.tmp
}

[[ ! -e $recovery.done ]] || exit 0
# The marker is lost with the volume, so it takes the record to keep this pod from starting yet another cluster.
if [[ $HOSTNAME == {{ .Values.recovery.pod }} && -z ${RECOVERED:-} ]] && ! list_members; then
  [[ -e $recovery.new ]] || restore "$@"
  quarantine
  mv -T $recovery.new data
else
  await "the cluster that {{ .Values.recovery.pod }} recovers" list_members
  echo "a cluster is serving, so this pod joins it and restores nothing"
  is_listed || quarantine
fi
sync .
touch $recovery.done
sync .
{{- end }}

{{- define "kvorum.start" -}}
{{- $name := include "kvorum.name" . }}
{{- $clients := include "kvorum.scheme" .Values.clientTlsSecret }}
{{- $peers := include "kvorum.peerScheme" . }}
{{- $initialCluster := list }}
{{- range until (int .Values.initialMembers) }}
{{- $initialCluster = append $initialCluster (printf "%s-%d=%s://%s-%d.%s:2380" $name . $peers $name . (include "kvorum.domain" $)) }}
{{- end }}
{{- include "kvorum.functions" . }}

is_initial() { ((${HOSTNAME##*-} < {{ len $initialCluster }})); }

is_own_incarnation() {
  local id
  read -r _ id <data/member/incarnation &&
    [[ $(ctl doctor -w json) == *'"'$id'"'* ]]
}

{{- if or (include "kvorum.generatesPeerSecret" .) (eq (toString .Values.peerTls) "true") }}

# A member that was added in plaintext announces its https URL before it first listens with TLS. Until the others have restarted too,
# they cannot dial it, and use the connections that it opens. If the update fails, the pod waits, and so does the rollout: members
# that all listened with TLS at http URLs could not reach each other. The file `peer-tls` records that there is nothing left to do.
announce_tls() {
  [[ ! -e peer-tls ]] && has_endpoints || return 0
  list_members || return
  local id url
  while IFS=', ' read -r id _ _ url _; do
    [[ $url != "http://$host:2380" ]] || ctl member update "$id" --peer-urls="$peer_url" || return
  done <<<"$members"
  touch peer-tls
}
[[ -e data/member/identity || -n ${FORMED:-} ]] || touch peer-tls
await "the cluster to record $peer_url; with authentication, that takes rootSecret" announce_tls
{{- end }}

# A scale-down leaves the directory of a removed member, which cannot rejoin. A cluster of another incarnation has no say.
if ! is_initial && [[ -e data/member/identity ]] && list_members && ! is_listed && is_own_incarnation; then
  quarantine
fi

if is_initial && [[ -z ${FORMED:-} ]]; then
  set -- --initial-cluster={{ join "," $initialCluster }} --initial-cluster-token={{ .Release.Name }} "$@"
else
  [[ -e data/member/identity ]] ||
    echo "this pod has no data, and waits to join the cluster; if that has lost its quorum, see docs/operate/kubernetes.md"
  set -- --join={{ include "kvorum.url" . }} "$@"
fi
{{- if include "kvorum.archive" . }}
{{- with .Values.archive }}
set -- --archive={{ include "kvorum.archive" $ | squote }}{{ with .recipients }} --archive-recipients={{ join "," . }}{{ end }} \
  --archive-interval={{ .interval }} --archive-base-interval={{ .baseInterval }} --archive-keep={{ .keep }} "$@"
{{- end }}
{{- end }}
exec kvorum server --name="$HOSTNAME" --data-dir=data --auto-replace --listen-metrics-urls=http://0.0.0.0:2381 \
  --listen-client-urls={{ $clients }}://0.0.0.0:2379 --advertise-client-urls="{{ $clients }}://$host:2379" \
  --listen-peer-urls={{ $peers }}://0.0.0.0:2380 --initial-advertise-peer-urls="$peer_url" "$@"
{{- end }}
