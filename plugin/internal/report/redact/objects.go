package redact

import (
	"regexp"
	"strings"
)

// Record is the Filter for the set record.
func Record(output []byte) (string, error) { return allowedFields(output, recordPaths) }

// Claim is the Filter for a PersistentVolumeClaim.
func Claim(output []byte) (string, error) { return allowedFields(output, claimPaths) }

func allowedFields(output []byte, allowed *regexp.Regexp) (string, error) {
	fields, err := fieldsOf(output)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, each := range fields {
		if allowed.MatchString(each.path) {
			text.WriteString(each.line())
		}
	}
	return text.String(), nil
}

// Workload is the Filter for a StatefulSet or a pod.
func Workload(output []byte) (string, error) {
	fields, err := fieldsOf(output)
	if err != nil {
		return "", err
	}
	valueAt := make(map[string]string, len(fields))
	for _, each := range fields {
		valueAt[each.path] = each.value
	}
	var text strings.Builder
	for _, each := range fields {
		switch inPod := strings.TrimPrefix(each.path, "spec.template."); {
		case variablePaths.MatchString(inPod):
			each.value = allowedVariable(valueAt[strings.TrimSuffix(each.path, "value")+"name"], each.value)
		case argumentPaths.MatchString(inPod):
			each.value = allowedArgument(each.value)
		case !workloadPaths.MatchString(inPod):
			continue
		}
		text.WriteString(each.line())
	}
	return text.String(), nil
}

var (
	settingVariable = regexp.MustCompile(`^(?:USHER|ETCD)_([A-Za-z0-9_-]+)$`)
	knownWord       = anyOf("--", "sidecar", "init", "install", "(/[a-z/-]*)?etcd(-usher(-exec)?)?")
	flagWithValue   = regexp.MustCompile(`^--([a-z0-9-]+)=(.*)$`)
)

func allowedVariable(name, value string) string {
	match := settingVariable.FindStringSubmatch(name)
	if match == nil {
		return withheld
	}
	return allowedSetting(strings.ToLower(strings.ReplaceAll(match[1], "_", "-")), value)
}

func allowedArgument(word string) string {
	if knownWord.MatchString(word) {
		return word
	}
	if match := flagWithValue.FindStringSubmatch(word); match != nil {
		return "--" + match[1] + "=" + allowedSetting(match[1], match[2])
	}
	if name, isFlag := strings.CutPrefix(word, "--"); isFlag {
		return allowedSetting(name, word)
	}
	return withheld
}

// allowedSetting withholds a value with a space, because a shell may split that into further flags.
func allowedSetting(name, value string) string {
	if !settings.MatchString(name) || strings.Contains(value, " ") {
		return withheld
	}
	return value
}
