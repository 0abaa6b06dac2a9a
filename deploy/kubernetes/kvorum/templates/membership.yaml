{{- $name := include "kvorum.name" . }}
{{- $endpoint := include "kvorum.url" . }}
{{- $credentials := include "kvorum.credentials" . | fromYaml }}
# Removes the members whose pods were deleted by a scale-down. Otherwise they would still count toward the quorum.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-removal
  annotations:
    helm.sh/hook: post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    spec:
      {{- include "kvorum.pod" . | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - {{- include "kvorum.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - |
              set -euo pipefail
              kvorum ctl --endpoints={{ $endpoint }} member list | while IFS=', ' read -r id _ _ url _; do
                [[ $url =~ ^https?://({{ $name }}-([0-9]+)\..*):2380$ ]] && ((BASH_REMATCH[2] >= {{ int .Values.replicas }})) || continue
                while timeout 5 bash -c ": </dev/tcp/${BASH_REMATCH[1]}/2379" 2>/dev/null; do sleep 1; done
                # A removed member's peer URL cannot join again. Release it first, so that the cluster can be scaled back up.
                kvorum ctl --endpoints={{ $endpoint }} member update "$id" --peer-urls="${url%%.*}.removed.invalid:2380"
                kvorum ctl --endpoints={{ $endpoint }} member remove "$id"
              done
          env: {{ toJson $credentials.env }}
          volumeMounts: {{ toJson $credentials.mounts }}
      volumes: {{ toJson $credentials.volumes }}
