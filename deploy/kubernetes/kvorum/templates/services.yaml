{{- $name := include "kvorum.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "kvorum.labels" . | nindent 4 }}
spec:
  selector: {{- include "kvorum.labels" . | nindent 4 }}
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: metrics
      port: 2381
      targetPort: metrics
---
# Publishes each member's DNS name before it is ready, because members must resolve each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "kvorum.labels" . | nindent 4 }}
  ports:
    - name: peer
      port: 2380
      targetPort: peer
