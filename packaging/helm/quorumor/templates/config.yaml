apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorumor.name" . }}
  labels: {{- include "quorumor.labels" . | nindent 4 }}
data:
  agent.toml: {{ .Values.config | default "" | quote }}
