{{- $name := include "kvorum.name" . }}
{{- $endpoint := include "kvorum.url" . }}
{{- $credentials := include "kvorum.credentials" . | fromYaml }}
{{- if int .Values.replicas }}
# Waits until the cluster serves. It then removes the members whose pods were deleted by a scale-down, which would still count
# toward the quorum.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-membership
  labels: {{- include "kvorum.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: 3600
  template:
    spec:
      {{- include "kvorum.pod" . | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - name: kvorum
          {{- include "kvorum.container" . | nindent 10 }}
          workingDir: / # the image's is closed to the user that OpenShift assigns
          command:
            - bash
            - -c
            - |
              set -euo pipefail
              member() { kvorum ctl --endpoints={{ $endpoint }} --command-timeout=30s member "$@"; }
              until members=$(member list); do sleep 2; done
              while IFS=', ' read -r id _ _ url _; do
                {{- if and (eq (int .Values.replicas) 1) (eq (include "kvorum.peerScheme" .) "https") }}
                # An only member has nobody to tell its https URL while it restarts.
                [[ $url != http://{{ $name }}-0.* ]] || member update "$id" --peer-urls="https${url#http}"
                {{- end }}
                [[ $url =~ ^https?://({{ $name }}-([0-9]+)\..*):2380$ ]] && ((BASH_REMATCH[2] >= {{ int .Values.replicas }})) || continue
                while timeout 5 bash -c ": </dev/tcp/${BASH_REMATCH[1]}/2379" 2>/dev/null; do sleep 1; done
                # A removed member's peer URL cannot join again. Release it first, so that the cluster can be scaled back up.
                member update "$id" --peer-urls="${url%%.*}.removed.invalid:2380"
                member remove "$id"
              done <<<"$members"
          env: {{ toJson $credentials.env }}
          volumeMounts: {{ toJson $credentials.mounts }}
      volumes: {{ toJson $credentials.volumes }}
{{- end }}
