apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorumor.name" . }}
  labels: {{- include "quorumor.labels" . | nindent 4 }}
  annotations:
    quorumor/default-minimum: {{ include "quorumor.defaultMinimum" . | quote }}
data:
  agent.toml: {{ .Values.config | default "" | quote }}
