{{/* Adds the agent to the StatefulSet, and changes the objects that it depends on. */}}

{{ define "inject.change" }}
  {{ $_ := set . "podPlace" (dict "document" .document "path" "/spec/template/spec" "value" .pod) }}
  {{ $_ = set . "etcdPlace" (dict "document" .document "path" .etcdPath "value" .etcd) }}
  {{ include "inject.guardInputs" . }}
  {{ range $step := list "libraryContext" "containers" "checkPod" "changeEtcd" "changePod" "updateStrategy" "permissions" "headlessService" "networkPolicy" }}
    {{ include (print "inject." $step) $ }}
  {{ end }}
  {{ include "inject.note" (list . "added" (print .name "-usher:") (join ", " .added)) }}
{{ end }}

{{/* In the first rollout, no agent holds a pod whose member the quorum needs. */}}
{{ define "inject.updateStrategy" }}
  {{ $strategy := .document.object.spec.updateStrategy }}
  {{ if eq (toString ($strategy).type) "OnDelete" }}
    {{ include "inject.note" (list . "the update strategy is OnDelete: delete the pods one at a time to start the agent") }}
  {{ else if ne ((($strategy).rollingUpdate).maxUnavailable | default 1 | toString) "1" }}
    {{ $place := dict "document" .document "path" "/spec/updateStrategy/rollingUpdate" "value" $strategy.rollingUpdate }}
    {{ include "inject.put" (list $place "maxUnavailable" 1) }}
    {{ include "inject.note" (list . "set maxUnavailable to 1, because the rollout could otherwise stop a majority of the members") }}
  {{ end }}
{{ end }}

{{/* The parts of the pod that the agent's settings come from. */}}
{{ define "inject.guardInputs" }}
  {{ range $key := list "name" "image" "workingDir" "securityContext" "volumeMounts" "envFrom" }}
    {{ include "inject.guard" (list $.document (print $.etcdPath "/" $key) (index $.etcd $key)) }}
  {{ end }}
  {{ range $key := list "command" "args" "env" }}
    {{ include "inject.guardList" (list $.etcdPlace $key) }}
  {{ end }}
  {{ range $key := list "securityContext" "serviceAccountName" "terminationGracePeriodSeconds" }}
    {{ include "inject.guard" (list $.document (print $.podPlace.path "/" $key) (index $.pod $key)) }}
  {{ end }}
{{ end }}

{{ define "inject.changeEtcd" }}
  {{ $place := .etcdPlace }}
  {{ $launcher := include "etcd-usher.launcher" .library | fromYamlArray }}
  {{ if .run.options.command }}
    {{ include "inject.put" (list $place "command" (concat $launcher .words)) }}
    {{ include "inject.remove" (list $place "args") }}
  {{ else }}
    {{ include "inject.prepend" (list $place "command" (append $launcher .program | compact)) }}
  {{ end }}

  {{ if hasKey . "passwordIndex" }}
    {{ include "inject.removeItem" (list $place "env" .passwordIndex) }}
    {{ include "inject.note" (list . "removed ETCD_ROOT_PASSWORD from etcd's container, because etcd would log it") }}
  {{ end }}
  {{ $env := list }}
  {{ range include "etcd-usher.launcherEnv" .library | fromYamlArray }}
    {{ if not (has .name ($.envNames | default list)) }}{{ $env = append $env . }}{{ end }}
  {{ end }}
  {{ include "inject.append" (list $place "env" $env) }}
  {{ range .replacedVariables }}{{ include "inject.removeVariable" (list $ .) }}{{ end }}
  {{ range keys .corrected | sortAlpha }}
    {{ include (ternary "inject.changeFlag" "inject.changeVariable" (hasKey $.flagOf .)) (list $ .) }}
  {{ end }}
  {{ include "inject.append" (list $place "volumeMounts" (include "etcd-usher.launcherVolumeMounts" .library | fromYamlArray)) }}
  {{ include "inject.merge" (list $place "lifecycle" (include "etcd-usher.lifecycle" .library | fromYaml)) }}

  {{/* A probe that needs a quorum would kill learners, and every member during an outage. */}}
  {{ include "inject.remove" (list $place "startupProbe") }}
  {{ include "inject.remove" (list $place "readinessProbe") }}
  {{ include "inject.remove" (list $place "livenessProbe") }}
  {{ include "inject.note" (list . "etcd starts through the launcher, gets the agent's preStop hook, and leaves its probes to the agent") }}
{{ end }}

{{/* (list SET NAME): writes a corrected setting. `words` is the end of the command and the arguments together. */}}
{{ define "inject.changeFlag" }}
  {{ $set := first . }}
  {{ $flag := get $set.flagOf (last .) }}
  {{ $word := print $flag.prefix (get $set.settings (last .)) }}
  {{ $index := sub (len ($set.etcd.args | default list)) (sub (len $set.words) $flag.index) }}
  {{ if ge $index 0 }}
    {{ include "inject.replaceItem" (list $set.etcdPlace "args" $index $word) }}
  {{ else }}
    {{ include "inject.replaceItem" (list $set.etcdPlace "command" (add (len $set.etcd.command) $index) $word) }}
  {{ end }}
{{ end }}

{{/* (list SET NAME): writes a corrected setting. The variable moves to the end, because it refers to POD_NAME. */}}
{{ define "inject.changeVariable" }}
  {{ $set := first . }}
  {{ $name := last . }}
  {{ include "inject.removeVariable" . }}
  {{ include "inject.append" (list $set.etcdPlace "env" (list (dict "name" $name "value" (get $set.settings $name)))) }}
{{ end }}

{{/* (list SET NAME) */}}
{{ define "inject.removeVariable" }}
  {{ $set := first . }}
  {{ $name := last . }}
  {{ range $index := until (len $set.etcd.env) | reverse }}
    {{ if eq (toString (index $set.etcd.env $index).name) $name }}{{ include "inject.removeItem" (list $set.etcdPlace "env" $index) }}{{ end }}
  {{ end }}
{{ end }}

{{/* The agent starts after the chart's init containers, which may prepare the volume. */}}
{{ define "inject.changePod" }}
  {{ $volumes := concat (include "etcd-usher.volumes" .library | fromYamlArray) (.agentVolumes | default list) }}
  {{/* Without an fsGroup, the token's files belong to root's group, which the agent may not be in. */}}
  {{ range $volumes }}
    {{ if and .projected (not ($.pod.securityContext).fsGroup) }}{{ $_ := unset .projected "defaultMode" }}{{ end }}
  {{ end }}
  {{ include "inject.append" (list .podPlace "initContainers" (list .sidecar)) }}
  {{ include "inject.append" (list .podPlace "volumes" $volumes) }}
  {{ $seconds := add (include "etcd-usher.settings" .library | fromYaml).leaveTimeoutSeconds 20 }}
  {{ if lt (int64 .pod.terminationGracePeriodSeconds) $seconds }}
    {{ include "inject.put" (list .podPlace "terminationGracePeriodSeconds" $seconds) }}
  {{ end }}
{{ end }}

{{/* A pod keeps its own ServiceAccount, which may carry pull secrets or a cloud identity. The account `default` is
shared with other pods, so it must not get the agent's permissions. Everything here outlives an upgrade without
the agent, because the pods that such an upgrade scales away still need the API to remove their members. */}}
{{ define "inject.permissions" }}
  {{ $account := .pod.serviceAccountName | default .pod.serviceAccount | default "default" | toString }}
  {{ $record := include "etcd-usher.setRecord" .library | fromYaml }}
  {{ $keep := $record.metadata.annotations }}
  {{ $objects := list (include "etcd-usher.role" .library | fromYaml) (include "etcd-usher.roleBinding" .library | fromYaml) }}
  {{ if eq $account "default" }}
    {{ $account = print .name "-usher" }}
    {{ $objects = append $objects (include "etcd-usher.serviceAccount" .library | fromYaml) }}
    {{ include "inject.put" (list .podPlace "serviceAccountName" $account) }}
    {{/* The API server copies the name to this older field, and back. An upgrade without the agent must remove both. */}}
    {{ include "inject.put" (list .podPlace "serviceAccount" $account) }}
    {{ include "inject.note" (list . "the pod no longer uses the ServiceAccount `default`, or its imagePullSecrets") }}
  {{ end }}
  {{ $subject := dict "kind" "ServiceAccount" "name" $account }}
  {{ with .document.namespace }}{{ $_ := set $subject "namespace" . }}{{ end }}
  {{ $_ := set (index $objects 1) "subjects" (list $subject) }}
  {{ range append $objects $record }}
    {{ $_ := set .metadata "annotations" $keep }}
    {{ include "inject.addObject" (list $ .) }}
  {{ end }}
  {{ $_ = set . "keep" $keep }}
{{ end }}

{{/* A learner is not ready, but its peers must resolve its name. */}}
{{ define "inject.headlessService" }}
  {{ $title := print "service/" .document.object.spec.serviceName }}
  {{ $service := get .neighbors $title }}
  {{ if not $service }}
    {{ include "inject.refuseUnlessChecked" (list . $title "the headless" $title "is not in the input."
        "Add it. If it exists with publishNotReadyAddresses: true, pass") }}
  {{ else if ne (toString $service.object.spec.clusterIP) "None" }}
    {{ include "inject.refuse" (list . $title "is not headless, so the agent cannot find the pods through it. Recreate it with clusterIP: None") }}
  {{ else if not (include "inject.selects" (list (dict "matchLabels" $service.object.spec.selector) (.document.object.spec.template.metadata).labels)) }}
    {{ include "inject.refuse" (list . "the selector of" $title "does not match the pods, so their names do not resolve. Correct it") }}
  {{ else if not $service.object.spec.publishNotReadyAddresses }}
    {{ include "inject.put" (list (dict "document" $service "path" "/spec" "value" $service.object.spec) "publishNotReadyAddresses" true) }}
    {{ include "inject.note" (list . "set publishNotReadyAddresses on" (print $title ".")
        "Set it in your chart too: otherwise a scale-down that skips inject can cost the quorum") }}
  {{ end }}
{{ end }}
