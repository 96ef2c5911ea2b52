// Package injecttest has the manifests and the library for the unit tests of `kubectl usher inject`. Its functions panic
// if a test passes invalid YAML.
package injecttest

import (
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"etcd-usher/plugin/internal/inject/manifest"
)

const statefulSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  replicas: 3
  serviceName: peers
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      containers:
        - name: store
          image: quay.io/coreos/etcd:v3.6.18
          command: [etcd]
          args:
            - --name=$(ME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(ME).peers:2379
            - --initial-advertise-peer-urls=http://$(ME).peers:2380
            - --initial-cluster=kv-0=http://kv-0.peers:2380
          env: [{name: ME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          readinessProbe: {httpGet: {path: /health, port: 2379}}
          volumeMounts: [{name: disk, mountPath: /data}]
  volumeClaimTemplates: [{metadata: {name: disk}}]
`

const service = `{apiVersion: v1, kind: Service, metadata: {name: peers}, spec: {clusterIP: None, selector: {app: kv}}}`

// Command is a value of --command that has all settings of the unchanged input.
const Command = "etcd --name=$(POD_NAME) --data-dir=/data/etcd --listen-client-urls=http://0.0.0.0:2379 " +
	"--advertise-client-urls=http://$(POD_NAME).peers:2379 --initial-advertise-peer-urls=http://$(POD_NAME).peers:2380"

// Input is the StatefulSet "kv", whose container "store" runs etcd, and its headless Service "peers".
type Input struct {
	objects                       []manifest.Object
	set, spec, pod, etcd, service manifest.Object // parts of the objects
}

// Change makes the input differ from the one that `inject` accepts without flags.
type Change func(*Input)

// Objects returns the input after these changes. The StatefulSet is the first object.
func Objects(changes ...Change) []manifest.Object {
	in := &Input{set: Parse[manifest.Object](statefulSet), service: Parse[manifest.Object](service)}
	in.objects = []manifest.Object{in.set, in.service}
	in.spec = Field(in.set, "spec").(manifest.Object)
	in.pod = Field(in.spec, "template", "spec").(manifest.Object)
	in.etcd = Field(in.pod, "containers", 0).(manifest.Object)
	All(changes...)(in)
	return in.objects
}

// Text is Objects as a YAML stream.
func Text(changes ...Change) string {
	text, err := manifest.PrintObjects(Objects(changes...))
	if err != nil {
		panic(err)
	}
	return text
}

// Parse reads a value from YAML.
func Parse[T any](text string) T {
	var value T
	if err := yaml.Unmarshal([]byte(text), &value); err != nil {
		panic(err)
	}
	return value
}

// Field follows keys and indexes. It returns nil if one of them does not exist.
func Field(value any, steps ...any) any {
	for _, step := range steps {
		object, _ := value.(manifest.Object)
		list, _ := value.([]any)
		switch index, isIndex := step.(int); {
		case !isIndex:
			value = object[step.(string)]
		case index < len(list):
			value = list[index]
		default:
			return nil
		}
	}
	return value
}

// put sets the fields of a YAML object without its braces. The value null removes a field.
func put(object manifest.Object, fields string) {
	for key, value := range Parse[manifest.Object]("{" + fields + "}") {
		if object[key] = value; value == nil {
			delete(object, key)
		}
	}
}

func push(object manifest.Object, key string, item any) {
	list, _ := object[key].([]any)
	object[key] = append(list, item)
}

// All combines changes. It ignores nil.
func All(changes ...Change) Change {
	return func(in *Input) {
		for _, change := range changes {
			if change != nil {
				change(in)
			}
		}
	}
}

// Set sets fields of the StatefulSet, such as "apiVersion: v2, status: null". The value null removes a field.
func Set(fields string) Change { return func(in *Input) { put(in.set, fields) } }

// Spec is Set for the spec of the StatefulSet.
func Spec(fields string) Change { return func(in *Input) { put(in.spec, fields) } }

// Pod is Set for the spec of the pods.
func Pod(fields string) Change { return func(in *Input) { put(in.pod, fields) } }

// Etcd is Set for etcd's container.
func Etcd(fields string) Change { return func(in *Input) { put(in.etcd, fields) } }

// Service is Set for the Service.
func Service(fields string) Change { return func(in *Input) { put(in.service, fields) } }

// Flag moves a flag to the end of etcd's arguments, with this value. An empty value removes the flag.
func Flag(name, value string) Change {
	return func(in *Input) {
		args, _ := in.etcd["args"].([]any)
		in.etcd["args"] = slices.DeleteFunc(args, func(word any) bool { return strings.HasPrefix(fmt.Sprint(word), "--"+name+"=") })
		if value != "" {
			push(in.etcd, "args", "--"+name+"="+value)
		}
	}
}

// Args appends words to etcd's arguments.
func Args(words ...string) Change {
	return func(in *Input) {
		for _, word := range words {
			push(in.etcd, "args", word)
		}
	}
}

// Env appends a variable to etcd's container.
func Env(name, value string) Change {
	return func(in *Input) { push(in.etcd, "env", manifest.Object{"name": name, "value": value}) }
}

// EnvFrom appends a variable with the fields of its valueFrom.
func EnvFrom(name, fields string) Change {
	return func(in *Input) {
		push(in.etcd, "env", manifest.Object{"name": name, "valueFrom": Parse[manifest.Object]("{" + fields + "}")})
	}
}

// Volume adds a volume with the fields of its source, and mounts it in etcd's container.
func Volume(name, path, fields string) Change {
	return func(in *Input) {
		volume := manifest.Object{"name": name}
		put(volume, fields)
		push(in.pod, "volumes", volume)
		push(in.etcd, "volumeMounts", manifest.Object{"name": name, "mountPath": path})
	}
}

// Container adds a container with these fields after etcd's.
func Container(fields string) Change {
	return func(in *Input) { push(in.pod, "containers", Parse[manifest.Object]("{"+fields+"}")) }
}

// Add adds an object with these fields.
func Add(kind, name, fields string) Change {
	return func(in *Input) {
		object := manifest.Object{"apiVersion": "v1", "kind": kind, "metadata": manifest.Object{"name": name}}
		put(object, fields)
		in.objects = append(in.objects, object)
	}
}

// Job adds the job "tidy", which runs this script.
func Job(script string) Change {
	return Add("Job", "tidy", fmt.Sprintf("spec: {template: {spec: {containers: [{name: c, command: [sh, -c, %q]}]}}}", script))
}

// TLS makes etcd serve its clients with the files of a Secret.
var TLS = All(
	Volume("tls", "/tls", "secret: {secretName: tls}"), Flag("listen-client-urls", "https://0.0.0.0:2379"),
	Flag("trusted-ca-file", "/tls/ca.crt"), Flag("cert-file", "/tls/tls.crt"), Flag("key-file", "/tls/tls.key"),
)

// RootPassword gives etcd's container the password from the Secret "root".
var RootPassword = EnvFrom("ETCD_ROOT_PASSWORD", "secretKeyRef: {name: root, key: word}")

// AsVariables moves etcd's flags to variables. Each flag must have the form --NAME=VALUE.
func AsVariables(in *Input) {
	args, _ := in.etcd["args"].([]any)
	for _, word := range args {
		flag, value, _ := strings.Cut(strings.TrimPrefix(fmt.Sprint(word), "--"), "=")
		Env("ETCD_"+strings.ToUpper(strings.ReplaceAll(flag, "-", "_")), value)(in)
	}
	delete(in.etcd, "args")
}

// Bitnami gives the input the traits of this version of Bitnami's chart.
func Bitnami(version string) Change {
	return All(AsVariables, Env("BITNAMI_DEBUG", "false"),
		Set("metadata: {name: kv, labels: {helm.sh/chart: etcd-"+version+"}}"),
		Etcd("command: null, image: 'mirror.example/etcd:3.6.4-debian-12', securityContext: {runAsUser: 1001}"))
}
