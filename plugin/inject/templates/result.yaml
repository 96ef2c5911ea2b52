{{- /* One document, so that Helm neither sorts nor rewrites the manifests. Each field is base64. */}}
{{- $run := dict "root" . "options" .Values "documents" list "added" list "sets" list "errors" list "refusals" list "notes" list }}
{{- $_ := include "inject.run" $run }}
kind: Result
errors: {{ join "\n" $run.errors | b64enc | quote }}
refusals: {{ uniq $run.refusals | join "\n" | b64enc | quote }}
notes: {{ join "\n" $run.notes | b64enc | quote }}
output: {{ include (print "inject.output." .Values.output) $run | b64enc | quote }}
