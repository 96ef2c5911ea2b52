package values

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"etcd-usher/plugin/internal/pair"
)

// task is something that is left to the user.
type task struct {
	text    string
	command string // it carries out the task; may be empty
}

func (t task) headline() string {
	if t.command != "" {
		return t.text + ":"
	}
	return t.text
}

// document is the values file. It is built as text, because users edit it, and its comments are their instructions.
type document struct {
	*facts
	text strings.Builder
	// For --prepare:
	copies       []secretCopy
	sourcePolicy string // a manifest, or nothing

	tasks []task // they are in the text as comments
	err   error  // of the encoders
}

func (d *document) String() string { return d.text.String() }

func (d *document) linef(format string, args ...any) { fmt.Fprintf(&d.text, format+"\n", args...) }

func (d *document) toDof(format string, args ...any) { d.toRun(fmt.Sprintf(format, args...), "") }

func (d *document) toRun(text, command string) {
	added := task{text, command}
	d.tasks = append(d.tasks, added)
	d.linef("# To do: %s", added.headline())
	if command != "" {
		d.linef("#   %s", command)
	}
}

// toCopy leaves a Secret to --prepare, or else to the user.
func (d *document) toCopy(what string, wanted secretCopy) {
	if d.prepares {
		d.copies = append(d.copies, wanted)
	} else {
		d.toRun("before you install the target, copy "+what, d.copySecretCommand(wanted.name, wanted.targetName))
	}
}

// json returns a value as one line of JSON, which is also YAML. Its keys are sorted, as kubectl prints them.
func (d *document) json(value any) string {
	encoded, err := json.Marshal(d.untyped(value))
	d.err = errors.Join(d.err, err)
	return string(encoded)
}

// untyped returns a deep copy that consists of trees, lists and scalars.
func (d *document) untyped(value any) (copied any) {
	encoded, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(encoded, &copied)
	}
	d.err = errors.Join(d.err, err)
	return copied
}

// quoted returns a YAML string in single quotes.
func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// asText quotes a word only if YAML would read it as something else, such as the number 1.1 in "1.10".
func asText(word string) string {
	if parsed, err := parseTree([]byte("key: " + word)); err == nil && parsed["key"] == word {
		return word
	}
	return quoted(word)
}

// render returns the values for the target.
func render(found *facts) (*document, error) {
	d := &document{facts: found}
	if d.isGeneratorUnknown {
		d.toDof("tls.generate: cannot read the CronJob %s-secrets, so it is unknown whether the source's certificates are generated. "+
			"Run this again with permission to get cronjobs", d.set.Name)
	}
	d.linef("# Values of charts/etcd for the target of a migration, written by `kubectl usher values`. Source: StatefulSet %s/%s in context %s.",
		d.from.Namespace, d.set.Name, d.from.Context)
	for _, object := range d.forbidden {
		d.toDof("you may not read the %s, so this file may lack values that come from it. Run this again with that permission", object)
	}
	d.copyGeneratedSecrets()
	d.openSourcePolicy()
	if d.hasUserValues() {
		d.adaptedValues()
	} else {
		d.derivedValues()
	}
	d.join()
	if d.err != nil {
		return nil, fmt.Errorf("cannot encode the values: %w", d.err)
	}
	return d, nil
}

func (d *document) identity() {
	d.linef("fullnameOverride: %s   # differs from %s, so that the members of both have distinct DNS names", d.targetName(), d.set.Name)
	d.linef("annotations: {%s: %s}", pair.FromSetAnnotation, d.set.Name)
	d.linef("replicaCount: %d", d.members())
	d.linef("scaledBy: kubectl   # `helm upgrade` keeps the current number of replicas, but at least replicaCount while join is set")
}

func (d *document) join() {
	d.linef("# The cluster to join. Remove this block when the migration is done.")
	d.linef("join:")
	d.linef("  waitForMigration: true   # no pod starts before `kubectl usher migrate` has run its checks")
	if d.generated("password-secret") != "" || d.generated("jwt-secret") != "" {
		d.linef("  copiedSecrets: true")
	}
	if peers := d.peersIn(d.from.Namespace); d.hasChartPolicy() && len(peers) > 0 {
		d.linef("  peerFrom: %s", d.json(peers))
	}
	d.linef("  endpoints: [%s]", strings.Join(d.clientURLs(), ", "))
}

var (
	portOfFirstURL    = regexp.MustCompile(`^[^,]*:([0-9]+)`)
	lastClusterDomain = regexp.MustCompile(`.*\.svc(\.[A-Za-z0-9.-]*)`)
)

// clientURLs returns the URL of each pod of the source. The advertised URLs have variables, so they supply only the
// port and the cluster domain.
func (f *facts) clientURLs() []string {
	advertised := f.settings.Get("advertise-client-urls")
	port := cmp.Or(firstGroup(portOfFirstURL, advertised), "2379")
	domain := firstGroup(lastClusterDomain, advertised+","+f.settings.Get("initial-advertise-peer-urls"))
	scheme := "http"
	if f.settings.Get("cert-file") != "" {
		scheme = "https"
	}
	var urls []string
	for i := range f.members() {
		urls = append(urls, fmt.Sprintf("%s://%s.%s.%s.svc%s:%s", scheme, f.podName(i), f.set.Spec.ServiceName, f.from.Namespace, domain, port))
	}
	return urls
}

// firstGroup returns nothing if the text does not match.
func firstGroup(pattern *regexp.Regexp, text string) string {
	if match := pattern.FindStringSubmatch(text); match != nil {
		return match[1]
	}
	return ""
}
