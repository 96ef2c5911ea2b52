{{- /* The values under `restoreTest`, and the CronJob's name. Empty if there is no test, as in a rehearsal, which turns the snapshots off. */}}
{{- define "etcd.restoreTest" -}}
{{- $test := .Values.restoreTest }}
{{- if $test.enabled }}
{{- if ne (include "etcd-usher.settings" . | fromYaml).snapshotEvery "off" }}
{{- /* A CronJob's name has at most 52 characters. */}}
name: {{ include "etcd.fullname" . | trunc 39 | trimSuffix "-" }}-restore-test
schedule: {{ $test.schedule | quote }}
timeout: {{ include "etcd-usher.duration" $test.timeout | quote }}
alertAfter: {{ include "etcd-usher.duration" $test.alertAfter | quote }}
decryptionKeySecret: {{ $test.decryptionKeySecret | quote }}
{{- range list "volume" "podLabels" "podAnnotations" }}
{{ . }}: {{ get $test . | toJson }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd.restoreTestSelector" -}}
app.kubernetes.io/name: {{ include "etcd.name" . | toYaml }}
app.kubernetes.io/instance: {{ toYaml .Release.Name }}
app.kubernetes.io/component: restore-test
{{- end }}

{{- /* A YAML list for "etcd.check". */}}
{{- define "etcd.restoreTestProblems" -}}
{{- with $test := include "etcd.restoreTest" . | fromYaml }}
{{- $s := include "etcd-usher.settings" $ | fromYaml }}
{{- if not $s.snapshotTo }}
- "restoreTest.enabled needs snapshots.to, the backup location"
{{- end }}
{{- if contains "AGE-SECRET-KEY-" (upper .decryptionKeySecret) }}
- "restoreTest.decryptionKeySecret is a private key. Remove it from the values, and give the name of a Secret that contains it"
{{- else if and $s.snapshotRecipients (not .decryptionKeySecret) }}
- "restoreTest.decryptionKeySecret is missing, and the backups are encrypted: name a Secret with the private key of one of snapshots.recipients (docs/restore-test.md)"
{{- end }}
{{- if not (regexMatch "^(@[a-z]+|@every .+|[^ ]+( +[^ ]+){4})$" (trim .schedule)) }}
- {{ printf "restoreTest.schedule is %q: expected a cron schedule, such as \"43 5 * * *\"" .schedule | quote }}
{{- end }}
{{- range list "timeout" "alertAfter" }}
{{- if lt (include "etcd.seconds" (get $test .) | int) 60 }}
- {{ printf "restoreTest.%s is %q: expected a duration of at least 1m, such as 4h" . (get $test .) | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
