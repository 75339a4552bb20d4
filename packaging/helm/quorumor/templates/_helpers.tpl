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
The value defaultMinimum as "true" or "false". With auto, an upgrade reads the former choice from the ConfigMap, because
Helm itself remembers no default. The ConfigMap of chart 0.6.0 and older has no such annotation.
*/}}
{{- define "quorumor.defaultMinimum" -}}
{{- if kindIs "bool" .Values.defaultMinimum }}
  {{- .Values.defaultMinimum }}
{{- else if .Release.IsInstall }}
  {{- true }}
{{- else }}
  {{- $former := lookup "v1" "ConfigMap" .Release.Namespace (include "quorumor.name" .) }}
  {{- dig "metadata" "annotations" "quorumor/default-minimum" "" $former | eq "true" }}
{{- end }}
{{- end }}

{{/* Not empty if the dict .variables or the TOML text .config sets a minimum. Older Helm versions lack fromToml. */}}
{{- define "quorumor.hasOwnMinimum" -}}
{{- range $name, $value := .variables }}
  {{- if and $value (regexMatch "^QUORUMOR_MINIMUM_(DEFENSE|BETA|EPSILON|PATH_ATTACKER)$" $name) }}yes{{ end }}
{{- end }}
{{- /* Strings of several lines and comments are removed first: a handler's script may contain anything. */}}
{{- $skipped := `(?s:"""(?:\\.|[^\\])*?"{3,5}|\x27{3}.*?\x27{3,5})|#.*|\x{FEFF}|("(?:\\.|[^"\\\n])*"|\x27[^\x27\n]*\x27)` }}
{{- $text := regexReplaceAll `["\x27 \t]` (regexReplaceAll $skipped .config "${1}") "" }}
{{- $key := `(defense|beta|epsilon|path_attacker)=` }}
{{- if regexMatch (printf `(?m)^(\[(pool\.)?minimum\]\s*|minimum\.|minimum=\{)%s` $key) $text }}yes{{ end }}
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
