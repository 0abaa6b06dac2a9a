{{- if eq (include "kvorum.hasNetworkPolicy" .) "true" }}
# The peer port gives full access to every key, so only members may reach it. A policy closes every port that it does not list.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kvorum.name" . }}
  labels: {{- include "kvorum.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "kvorum.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {{- include "kvorum.labels" . | nindent 14 }}
    - ports: [{port: 2379}, {port: 2381}]
{{- end }}
