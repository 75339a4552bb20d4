# This name resolves only while a pod is ready, which tells the first keymaster that the cluster already exists.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorumor.name" . }}-ready
  labels: {{- include "quorumor.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "quorumor.labels" . | nindent 4 }}
  ports:
    - {name: gossip, port: 7947, protocol: UDP}
