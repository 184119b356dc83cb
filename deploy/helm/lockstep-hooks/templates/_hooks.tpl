{{/* An item of `initContainers`: the pod starts only on a schema that its release can use, and only if steps wait for that release. */}}
{{- define "lockstep-hooks.check" -}}
{{- $settings := include "lockstep-hooks.settings" . | fromJson }}
{{- $args := list "check" $settings.app $settings.version "--wait" }}
{{- /* Not the flag: an older image's program would refuse it. */}}
{{- $env := list (dict "name" "LOCKSTEP_CHECK_PROTECTED" "value" "true") }}
{{- $container := dict "settings" $settings "name" "check" "args" $args "env" $env "secret" $settings.clientSecret }}
{{- include "lockstep-hooks.container" $container | fromYaml | list | toYaml }}
{{- end }}

{{/* The jobs around a rollout. Each is safe to repeat, because every upgrade or sync runs them again. */}}
{{- define "lockstep-hooks.jobs" -}}
{{- $settings := include "lockstep-hooks.settings" . | fromJson }}
{{- $app := $settings.app }}{{- $version := $settings.version }}{{- $rollback := $settings.rollback }}

{{- $prepare := concat (list "prepare" $app $version "--yes" (printf "--hold=%s" $settings.prepare.hold)) $settings.prepare.args }}
{{- $jobs := list
  (dict "name" "prepare" "phase" "pre" "weight" 2 "args" $prepare)
  (dict "name" "deployed" "phase" "post" "weight" 1 "args" (list "deployed" $app $version)) }}

{{- if $rollback.from }}
  {{- $release := list $app $rollback.from (printf "--reason=%s" $rollback.reason) }}
  {{- $args := concat (list "rollback" "--yes") $release }}
  {{- /* It stops where both releases can run. `prepare` then fails unless the older one may start. */}}
  {{- $jobs = append $jobs (dict "name" "restore" "phase" "pre" "weight" 1 "onDemand" true "args" $args "mayBlock" true) }}
  {{- if $rollback.stopped }}
    {{- $jobs = append $jobs (dict "name" "retire" "phase" "post" "weight" 2 "onDemand" true "args" (prepend $release "retire")) }}
  {{- end }}
  {{- $jobs = append $jobs (dict "name" "rollback" "phase" "post" "weight" 3 "onDemand" true "args" $args "mayBlock" (not $rollback.stopped)) }}
{{- end }}

{{- /* A value that is left over must not finish the next release. */}}
{{- if eq $settings.finish.version $version }}
  {{- $args := concat (list "finish" $app $version "--yes") $settings.finish.args }}
  {{- $jobs = append $jobs (dict "name" "finish" "phase" "post" "weight" 4 "onDemand" true "args" $args) }}
{{- end }}

{{- range $jobs }}
---
{{ include "lockstep-hooks.job" (dict "root" $ "settings" $settings "job" .) }}
{{- end }}
---
# Argo CD does not compare hooks. This makes it sync when only they have changed.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lockstep-hooks.name" . }}-hooks
data:
  {{- range $jobs }}
  {{ .name }}: {{ join " " .args | quote }}
  {{- end }}
{{- end }}
