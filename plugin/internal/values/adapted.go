package values

import (
	"errors"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/valuesfile"
)

// requiredMinDomains is the minDomains with which charts/etcd implements `separateNodes: required`.
const requiredMinDomains = 101

// adaptedValues writes the source's own values. Only those that belong to a site are changed, and all others pass
// through.
func (d *document) adaptedValues() {
	values, _ := d.untyped(d.userValues).(tree)
	if values == nil {
		return // the encoder has failed
	}
	tasks := d.adapt(values)
	if !d.sharesNamespace() {
		for _, name := range d.secretsToCopy(values) {
			d.toCopy("the Secret "+name+", or create it there", secretCopy{name: name, targetName: name})
		}
	}
	for _, text := range tasks {
		d.toDof("%s", text)
	}
	text, hasComments := withComments(d.userText, values)
	if !hasComments || !d.prepares { // a script that runs the file's commands could mistake a user's comment for one
		var err error
		text, err = yaml.Marshal(values)
		d.err = errors.Join(d.err, err)
	}
	d.text.Write(text)
}

// earlierAdvice matches the comments that this command has written into the source's file for an earlier migration.
var earlierAdvice = regexp.MustCompile(`(?m)^(# (Values of charts/etcd for the target|After the migration, run:|With Cilium, ipBlock).*\n|` +
	`# To do: .*\n(#   .*\n)?)`)

// withComments returns the user's text, edited to have these values. It is false if that is not possible.
func withComments(userText []byte, values tree) ([]byte, bool) {
	plain := strings.NewReplacer("\ufeff", "", "\r\n", "\n").Replace(string(userText))
	file, err := valuesfile.Parse([]byte(earlierAdvice.ReplaceAllString(plain, "")))
	if err != nil || file.Assign(normalized(values)) != nil {
		return nil, false
	}
	text, err := file.Text()
	if err != nil {
		return nil, false
	}
	// The text gets a comment before it and `join` after it, which a document marker or JSON may not allow.
	parsed, err := parseTree(slices.Concat([]byte("# before\n"), text, []byte("join: null\n")))
	_, hasJoin := parsed["join"]
	delete(parsed, "join")
	return text, err == nil && hasJoin && reflect.DeepEqual(parsed, normalized(values))
}

// normalized gives the values the types that parseTree does. It is nil if they cannot be encoded.
func normalized(values tree) tree {
	text, err := yaml.Marshal(values)
	if err != nil {
		return nil
	}
	parsed, _ := parseTree(text)
	return parsed
}

// adapt changes the source's values into the target's, and returns what is left to the user.
func (d *document) adapt(values tree) (tasks []string) {
	report := func(before string, paths []string, after string) {
		if len(paths) > 0 {
			tasks = append(tasks, before+strings.Join(paths, ", ")+after)
		}
	}
	if d.installedValues != nil {
		report("the source runs with other values than your file has, under: ", differingKeys(values, d.installedValues),
			". Compare it with `helm get values`")
	}
	report("not copied, because they belong to the source: ", removeSourceValues(values, d.sharesNamespace()),
		". Set those that the target needs")
	report("check that the target has what these values refer to: ", environmentValues(values), "")
	report("", pathsSet(values, "tls.certManager.enabled", "tls.client.existingSecret", "tls.peer.existingSecret"),
		`: the target needs certificates for its own names, from the source's CA `+
			`(docs/migration-details.md, "Certificates that are not generated")`)
	if d.sharesContext() && !d.sharesNamespace() {
		admitFormerNamespace(values, d.from.Namespace)
	}
	added, err := parseTree([]byte(d.formerNameValues()))
	d.err = errors.Join(d.err, err)
	setExtraObjects(values, listAt(added, "extraObjects"), d.targetName())
	merge(values, d.runningValues())
	return tasks
}

// differingKeys returns the sorted keys at the top level whose values differ. It ignores those that change in the normal
// life of a release. An absent value equals an empty string.
func differingKeys(values, installed tree) []string {
	valueOf := func(values tree, key string) any {
		if value, isPresent := values[key]; isPresent {
			return value
		}
		return ""
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(values)), maps.Keys(installed))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool {
		return slices.Contains([]string{"scaledBy", "replicaCount", "join", "restore"}, key) ||
			reflect.DeepEqual(valueOf(values, key), valueOf(installed, key))
	})
}

// removeSourceValues removes the values that two sites must not share, and returns those that were set.
func removeSourceValues(values tree, sharesNamespace bool) []string {
	paths := []string{
		"join", "restore", "advertise.peerUrl", "advertise.clientUrl", "ordinals.start", "initialClusterToken",
		"usher.setRecord", "usher.bootstrap", "usher.leaderPreference", "usher.leaderSide",
		"service.clusterIP", "service.nodePort", "service.loadBalancerIP", "service.perPod.loadBalancerIPs",
	}
	if sharesNamespace {
		paths = append(paths, "extraObjects")
		account, _ := values["serviceAccount"].(tree)
		if creates, isPresent := account["create"]; !isPresent || isSet(creates) {
			paths = append(paths, "serviceAccount.name")
		}
	}
	removed := pathsSet(values, paths...)
	for _, path := range paths {
		parent, key := locate(values, path)
		delete(parent, key)
	}
	return removed
}

// environmentValues returns the values that refer to something in the source's Kubernetes cluster.
func environmentValues(values tree) []string {
	return pathsSet(values, "clusterDomain", "nodeSelector", "affinity", "hostNetwork", "hostAliases", "extraVolumes", "extraEnvFrom",
		"persistence.storageClass", "persistence.selector", "persistence.wal.storageClass", "persistence.wal.selector",
		"service.annotations", "service.perPod.annotations", "serviceAccount.annotations", "snapshots.s3.identity",
		"snapshots.existingClaim", "tls.caBundle.configMap")
}

// admitFormerNamespace keeps the clients that stay behind. A podSelector without a namespaceSelector means the
// namespace of the policy, which changes.
func admitFormerNamespace(values tree, namespace string) {
	policy, _ := values["networkPolicy"].(tree)
	for _, key := range []string{"clientFrom", "metricsFrom"} {
		for _, item := range listAt(policy, key) {
			peer, _ := item.(tree)
			if pods, selectsPods := peer["podSelector"]; selectsPods && len(peer) == 1 {
				former := tree{"namespaceSelector": tree{"matchLabels": tree{corev1.LabelMetadataName: namespace}}, "podSelector": pods}
				policy[key] = unique(append(slices.Clone(listAt(policy, key)), former))
			}
		}
	}
}

func unique(items []any) []any {
	var kept []any
	for _, item := range items {
		if !slices.ContainsFunc(kept, func(earlier any) bool { return reflect.DeepEqual(earlier, item) }) {
			kept = append(kept, item)
		}
	}
	return kept
}

// setExtraObjects puts the added objects first. An earlier migration may have added a Service with the name that the
// target now takes, so that one is dropped.
func setExtraObjects(values tree, added []any, targetName string) {
	objects := slices.Clone(added)
	for _, item := range listAt(values, "extraObjects") {
		object, _ := item.(tree)
		if metadata, _ := object["metadata"].(tree); object["kind"] != "Service" || metadata["name"] != targetName {
			objects = append(objects, item)
		}
	}
	delete(values, "extraObjects")
	if len(objects) > 0 {
		values["extraObjects"] = objects
	}
}

// runningValues are the target's identity, and what a file may leave to a default or to `auto`. A new install could
// resolve those differently.
func (f *facts) runningValues() tree {
	values := tree{
		"fullnameOverride": f.targetName(),
		"annotations":      tree{pair.FromSetAnnotation: f.set.Name},
		"replicaCount":     f.members(),
		"scaledBy":         "kubectl",
		"separateNodes":    "preferred",
		"auth":             tree{"jwt": tree{"enabled": f.hasChartJWT()}},
	}
	if _, tag := splitImage(f.etcd.Image); tag != "" {
		values["image"] = tree{"tag": tag}
	}
	for _, constraint := range f.pod().TopologySpreadConstraints {
		if constraint.MinDomains != nil && *constraint.MinDomains == requiredMinDomains {
			values["separateNodes"] = "required"
		}
	}
	if f.generated("ca-secret") != "" {
		values["tls"] = tree{"extraHosts": f.clientHosts()}
	}
	return values
}

// secretsToCopy returns the Secrets that both the values and the source's pods name, except the members' certificates.
func (d *document) secretsToCopy(values tree) []string {
	used := secretsOfPod(d.untyped(d.pod()))
	for _, secret := range d.pod().ImagePullSecrets {
		used = append(used, secret.Name)
	}
	if d.restoreTest != nil {
		for _, volume := range d.restoreTest.Spec.JobTemplate.Spec.Template.Spec.Volumes {
			if volume.Secret != nil {
				used = append(used, volume.Secret.SecretName)
			}
		}
	}
	named := map[string]bool{}
	walk(d.untyped(values), "", func(_ string, value any) {
		if text, isText := value.(string); isText {
			named[text] = true
		}
	})
	excluded := []string{"", d.secretOf(d.settings.Get("cert-file")), d.secretOf(d.settings.Get("peer-cert-file"))}
	slices.Sort(used)
	return slices.DeleteFunc(slices.Compact(used), func(name string) bool { return !named[name] || slices.Contains(excluded, name) })
}

// secretsOfPod searches an untyped pod by the names of its fields, because a dozen types of volume can refer to a Secret.
func secretsOfPod(pod any) []string {
	var names []string
	walk(pod, "", func(key string, value any) {
		if reference, _ := value.(tree); key == "secret" || key == "secretRef" || key == "secretKeyRef" {
			value = reference["name"]
		} else if key != "secretName" {
			return
		}
		if name, isText := value.(string); isText {
			names = append(names, name)
		}
	})
	return names
}
