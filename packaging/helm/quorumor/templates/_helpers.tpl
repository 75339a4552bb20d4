{{/* A member is named after its pod. Kubernetes allows 52 characters for a StatefulSet, with "-keymaster". */}}
{{- define "quorumor.name" -}}
{{- .Release.Name | trunc 42 | trimSuffix "-" -}}
{{- end }}

{{- define "quorumor.labels" -}}
app.kubernetes.io/name: quorumor
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quorumor.seeds" -}}
{{ include "quorumor.name" . }}-keymaster.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The same for every container of the chart. */}}
{{- define "quorumor.container" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}
