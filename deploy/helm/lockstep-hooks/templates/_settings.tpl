{{/* The application's values under `lockstep`, checked and with their defaults, as JSON. docs/ship/kubernetes.md describes them. */}}
{{- define "lockstep-hooks.settings" -}}
{{- $settings := dict "app" "" "version" "" "image" "" "endpoints" "" "operatorSecret" "" "clientSecret" "" }}
{{- $required := keys $settings | sortAlpha }}
{{- $_ := merge $settings (dict "timeout" "30m" "env" list "container" dict "pod" dict) }}
{{- $_ = set $settings "prepare" (dict "hold" "30m" "args" list) }}
{{- $_ = set $settings "finish" (dict "version" "" "args" list) }}
{{- $_ = set $settings "rollback" (dict "from" "" "to" "" "reason" "" "stopped" false) }}
{{- include "lockstep-hooks.override" (list "lockstep" $settings .Values.lockstep) }}

{{- range $required }}
  {{- $_ = set $settings . (tpl (get $settings .) $ | required (printf "set lockstep.%s" .)) }}
{{- end }}

{{- with $settings.rollback }}
  {{- if or .from .to .reason .stopped }}
    {{- if not (and .from .to .reason) }}
      {{- fail "lockstep.rollback needs `from`, `to` and `reason`" }}
    {{- else if ne .to $settings.version }}
      {{- fail (printf "lockstep.rollback goes back to %s, but this deploys %s: deploy %s, or remove lockstep.rollback" .to $settings.version .to) }}
    {{- else if eq .from .to }}
      {{- fail (printf "lockstep.rollback.from is %s, which this deploys: name the release to roll back" .from) }}
    {{- else if eq .from $settings.finish.version }}
      {{- fail (printf "remove lockstep.finish: it would finish %s as soon as that is deployed again" .from) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{/* Writes values over their defaults: (list PATH DEFAULTS VALUES). Types must match, because YAML reads the version 1.40 as 1.4. */}}
{{- define "lockstep-hooks.override" -}}
{{- $path := index . 0 }}{{- $defaults := index . 1 }}
{{- range $key, $value := index . 2 }}
  {{- $name := printf "%s.%s" $path $key }}{{- $default := get $defaults $key }}
  {{- if not (hasKey $defaults $key) }}
    {{- fail (printf "%s is unknown; %s takes: %s" $name $path (keys $defaults | sortAlpha | join ", ")) }}
  {{- else if kindIs "invalid" $value }}
    {{- /* `null` keeps the default. */}}
  {{- else if ne (kindOf $value) (kindOf $default) }}
    {{- $kinds := dict "string" "a string: quote it, or use --set-string" "slice" "a list" "map" "a map" "bool" "true or false" }}
    {{- fail (printf "%s must be %s" $name (get $kinds (kindOf $default))) }}
  {{- else if and (kindIs "map" $default) $default }}
    {{- include "lockstep-hooks.override" (list $name $default $value) }}
  {{- else }}
    {{- $_ := set $defaults $key $value }}
  {{- end }}
{{- end }}
{{- end }}
