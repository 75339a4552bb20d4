{{/* A member is named after its pod. Kubernetes allows 52 characters for a StatefulSet, with "-keymaster". */}}
{{- define "quorumor.name" -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]*$" .Release.Name) }}
{{- fail "the release's name becomes a Service's name; begin it with a letter, and use no dots" }}
{{- end }}
{{- .Release.Name | trunc 42 | trimSuffix "-" -}}
{{- end }}

{{- define "quorumor.labels" -}}
app.kubernetes.io/name: quorumor
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quorumor.seeds" -}}
{{ include "quorumor.name" . }}-keymaster.{{ .Release.Namespace }}.svc
{{- end }}

{{/* A value as a string. toString would write a large number with an exponent. */}}
{{- define "quorumor.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* Puts each of .settings into the dict .variables, under .prefix and its key. A map is a table of settings. */}}
{{- define "quorumor.addSettings" }}
{{- range $key, $value := .settings }}
  {{- $name := printf "%s_%s" $.prefix ($key | upper | replace "." "_") }}
  {{- if and (eq $name "QUORUMOR_TAGS") (kindIs "map" $value) }}
    {{- $pairs := list }}
    {{- range $tag, $text := $value }}
      {{- $pair := printf "%s=%s" $tag (include "quorumor.text" $text) }}
      {{- if regexMatch "[,\n]" $pair }}
        {{- fail (printf "settings.tags.%s has a comma or a line break; put it into config, under [tags]" $tag) }}
      {{- end }}
      {{- if not (kindIs "invalid" $text) }}{{ $pairs = append $pairs $pair }}{{ end }}
    {{- end }}
    {{- $_ := set $.variables $name (join "," $pairs) }}
  {{- else if kindIs "map" $value }}
    {{- include "quorumor.addSettings" (dict "variables" $.variables "prefix" $name "settings" $value) }}
  {{- else if not (kindIs "invalid" $value) }}
    {{- $_ := set $.variables $name (include "quorumor.text" $value) }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
The number of keymasters. With auto, an upgrade reads it from the StatefulSet, because Helm remembers no default.
Without a StatefulSet to read, as in `helm template`, it is the four of an installation.
*/}}
{{- define "quorumor.keymasters" -}}
{{- if ne (toString .Values.keymasters.replicas) "auto" }}
  {{- .Values.keymasters.replicas }}
{{- else }}
  {{- $name := printf "%s-keymaster" (include "quorumor.name" .) }}
  {{- lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 4 }}
{{- end }}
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
