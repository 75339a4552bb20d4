# A drain evicts one keymaster at a time, so the others keep their quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "quorumor.name" . }}-keymaster
  labels: {{- include "quorumor.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  # A pod that waits for its admission is not ready, and must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "quorumor.labels" . | nindent 6 }}
      app.kubernetes.io/component: keymaster
