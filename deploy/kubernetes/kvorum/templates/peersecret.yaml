{{- if include "kvorum.generatesPeerSecret" . }}
{{- $name := include "kvorum.generatedSecret" . }}
# The certificate that all members share, unless peerTlsSecret names another. It is generated once. The key of its CA is discarded,
# so no other certificate can ever be accepted. Nothing renews it, so it lasts for a hundred years.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "kvorum.labels" . | nindent 4 }}
type: kubernetes.io/tls
{{- with lookup "v1" "Secret" .Release.Namespace $name }}
data: {{ toJson .data }}
{{- else }}
{{- $ca := genCA (printf "%s-peer-ca" (include "kvorum.name" .)) 36500 }}
{{- $certificate := genSignedCert "member" nil (list (printf "*.%s" (include "kvorum.domain" .))) 36500 $ca }}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
{{- end }}
{{- end }}
