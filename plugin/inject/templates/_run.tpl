{{/* The steps. A `run` is the whole input, and a `set` is one etcd StatefulSet in it. */}}

{{ define "inject.run" }}
  {{ include "inject.readInput" . }}
  {{ if not .errors }}
    {{ include "inject.findSets" . }}
  {{ end }}
  {{ range $set := .sets }}
    {{ range $step := list "readSettings" "refuseConflicts" "chartRules" "refuseOtherCommands" "refuseOtherManagers" }}
      {{ include (print "inject." $step) $set }}
    {{ end }}
    {{ range $step := list "peerUrl" "member" "ephemeralData" "clientUrl" "clientAccess" "credentials" "mounts" "namedFiles" "clearText" "user" "change" "summary" }}
      {{ if not $set.isUnreadable }}
        {{ include (print "inject." $step) $set }}
      {{ end }}
    {{ end }}
  {{ end }}
{{ end }}

{{/* (list MAP KEY VALUE): appends VALUE to the list under KEY. */}}
{{ define "inject.push" }}
  {{ $_ := set (index . 0) (index . 1) (append (get (index . 0) (index . 1) | default list) (index . 2)) }}
{{ end }}

{{/* (list SET WORD...): the words form one message. The steps go on, so that the user sees all causes at once. */}}
{{ define "inject.refuse" }}
  {{ include "inject.push" (list (first .).run "refusals" (printf "%s: %s" (first .).title (rest . | join " "))) }}
{{ end }}

{{/* Like refuse, if etcd's settings are unknown. The later steps would only report the consequences. */}}
{{ define "inject.giveUp" }}
  {{ include "inject.refuse" . }}
  {{ $_ := set (first .) "isUnreadable" true }}
{{ end }}

{{/* (list SET WHAT WORD...): refuses unless the user has passed --checked=WHAT. */}}
{{ define "inject.refuseUnlessChecked" }}
  {{ $what := index . 1 }}
  {{ if not (has $what (first .).run.options.checked) }}
    {{ include "inject.refuse" (concat (list (first .)) (slice . 2) (list (print "--checked=" $what))) }}
  {{ end }}
{{ end }}

{{/* (list SET WORD...): a line of the summary. */}}
{{ define "inject.note" }}
  {{ include "inject.push" (list (first .) "notes" (rest . | join " ")) }}
{{ end }}

{{/* (list SET WORD...): a line of the summary that --check prints too. */}}
{{ define "inject.warn" }}
  {{ include "inject.push" (list (first .) "warnings" (rest . | join " ")) }}
{{ end }}

{{ define "inject.summary" }}
  {{ $env := .agentEnv }}
  {{ $lines := list (printf "%s: added etcd-usher beside the container %q" .title .etcd.name) }}
  {{ $lines = append $lines (print "  peer URL        " $env.USHER_PEER_URL) }}
  {{ $lines = append $lines (print "  endpoints       " $env.USHER_ENDPOINTS) }}
  {{ $lines = append $lines (print "  data directory  " $env.USHER_DATA_DIR) }}
  {{ if $env.USHER_CACERT }}
    {{ $lines = append $lines (printf "  TLS             CA %s, certificate %s" $env.USHER_CACERT ($env.USHER_CERT | default "none")) }}
  {{ end }}
  {{ $lines = append $lines (print "  etcd user       " (regexFind "^[^:]*" (get $env "USHER_USER") | default (ternary "the certificate's common name" "none" (hasKey $env "USHER_CERT")))) }}
  {{ range .notes }}
    {{ $lines = append $lines (print "  - " .) }}
  {{ end }}
  {{ range .warnings }}
    {{ $lines = append $lines (print "  warning: " .) }}
  {{ end }}
  {{ $_ := set .run "notes" (concat .run.notes $lines) }}
{{ end }}
