// Package etcdflags reads etcd's settings from the variables and the command line of a container. It does no I/O.
package etcdflags

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// Flag is one setting of etcd.
type Flag struct {
	Name  string // without dashes
	Value string
}

// List has the settings in the order of their definitions, and may have one name several times.
type List []Flag

// Get returns the last value of a flag, or nothing.
func (l List) Get(name string) string {
	for _, flag := range slices.Backward(l) {
		if flag.Name == name {
			return flag.Value
		}
	}
	return ""
}

// ConfigMapNames returns the ConfigMaps in the container's envFrom, in their order.
func ConfigMapNames(container *corev1.Container) []string {
	var names []string
	for _, source := range container.EnvFrom {
		if source.ConfigMapRef != nil {
			names = append(names, source.ConfigMapRef.Name)
		}
	}
	return names
}

// OfContainer returns the settings in the ConfigMaps, then in the variables, and then on the command line. A variable
// that has a reference has an empty value.
func OfContainer(container *corev1.Container, configMaps []corev1.ConfigMap) List {
	var variables []corev1.EnvVar
	for _, configMap := range configMaps {
		for _, name := range slices.Sorted(maps.Keys(configMap.Data)) {
			variables = append(variables, corev1.EnvVar{Name: name, Value: configMap.Data[name]})
		}
	}
	return append(FromVariables(append(variables, container.Env...)), FromWords(slices.Concat(container.Command, container.Args))...)
}

var variableName = regexp.MustCompile(`^ETCD_([A-Z0-9_]+)$`)

// FromVariables returns the settings among the variables. Only the first line of a value counts, because a block
// scalar in a manifest ends with a newline.
func FromVariables(variables []corev1.EnvVar) List {
	var flags List
	for _, variable := range variables {
		if match := variableName.FindStringSubmatch(variable.Name); match != nil {
			value, _, _ := strings.Cut(variable.Value, "\n")
			flags = append(flags, Flag{Name: strings.ReplaceAll(strings.ToLower(match[1]), "_", "-"), Value: value})
		}
	}
	return flags
}

var flagWord = regexp.MustCompile(`^--?([a-z].*)`)

// FromWords finds --flag=value and --flag value, also within a word that is a shell script. A flag without a value is
// "true". It ignores quotes and expands nothing, so a value ends at a space.
func FromWords(words []string) List {
	text := strings.NewReplacer(`"`, "", `'`, "").Replace(strings.Join(words, " "))
	var flags List
	awaitsValue := false
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n\\", r) }) {
		match := flagWord.FindStringSubmatch(word)
		if match == nil {
			if awaitsValue {
				flags[len(flags)-1].Value, awaitsValue = word, false
			}
			continue
		}
		name, value, hasValue := strings.Cut(match[1], "=")
		if awaitsValue = !hasValue; awaitsValue {
			value = "true"
		}
		flags = append(flags, Flag{Name: name, Value: value})
	}
	return flags
}

var (
	sharedPrefixes = []string{
		"auth-token", "auto-compaction-", "backend-", "compact", "downgrade-", "enable-", "experimental-", "grpc-", "log-", "max-",
		"raft-", "snapshot-", "socket-", "tls-m", "warning-", "watch-",
	}
	sharedNames = []string{
		"bcrypt-cost", "cipher-suites", "corrupt-check-time", "cors", "election-timeout", "feature-gates", "heartbeat-interval",
		"host-whitelist", "initial-election-tick-advance", "logger", "memory-mlock", "metrics", "peer-skip-client-san-verification",
		"pre-vote", "quota-backend-bytes", "strict-reconfig-check",
	}
)

// IsShared is true for a flag that the target of a migration should have like the source. The others identify a
// member, or name its addresses and files.
func IsShared(name string) bool {
	return slices.Contains(sharedNames, name) ||
		slices.ContainsFunc(sharedPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// PlaintextBesideTLS returns the ports, "peer" and "client", that have a certificate and still listen without TLS.
func (l List) PlaintextBesideTLS() (ports []string) {
	for _, port := range []struct{ name, certificate string }{{"peer", "peer-cert-file"}, {"client", "cert-file"}} {
		if strings.Contains(l.Get("listen-"+port.name+"-urls"), "http://") && l.Get(port.certificate) != "" {
			ports = append(ports, port.name)
		}
	}
	return ports
}
