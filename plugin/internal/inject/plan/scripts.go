package plan

import (
	"encoding/base64"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/inject/manifest"
)

// scriptsOf returns the container's command and hooks, and the files that it mounts from the input. Without a command,
// the name of the image stands for its entry point. The result may contain Secrets.
func (p *planner) scriptsOf(container manifest.Container, volumes []manifest.Volume) string {
	command := container.Command
	if len(command) == 0 {
		name, _, _ := strings.Cut(path.Base(container.Image), "@")
		name, _, _ = strings.Cut(name, ":")
		command = []string{name}
	}
	var text strings.Builder
	hooks := container.Lifecycle
	for _, words := range [][]string{command, container.Args, hooks.PostStart.Exec.Command, hooks.PreStop.Exec.Command} {
		text.WriteString(strings.Join(words, " ") + " ")
	}
	for _, title := range mountedObjects(container, volumes) {
		data := p.dataOf(p.neighbors[title])
		for _, key := range slices.Sorted(maps.Keys(data.Data)) {
			content := fmt.Sprint(data.Data[key])
			if strings.HasPrefix(title, "secret/") {
				content = decodeSecret(content)
			}
			text.WriteString("\n" + content + " ")
		}
		for _, key := range slices.Sorted(maps.Keys(data.StringData)) {
			text.WriteString(fmt.Sprint(data.StringData[key]) + " ")
		}
	}
	return text.String()
}

// decodeSecret returns nothing for a value that Kubernetes would reject.
func decodeSecret(value string) string {
	content, err := base64.StdEncoding.DecodeString(value)
	if err != nil {
		return ""
	}
	return string(content)
}

// mountedObjects returns the titles of the ConfigMaps and Secrets that the container mounts.
func mountedObjects(container manifest.Container, volumes []manifest.Volume) []string {
	isMounted := map[string]bool{}
	for _, mount := range container.VolumeMounts {
		isMounted[mount.Name] = true
	}
	var titles []string
	for _, volume := range volumes {
		if isMounted[volume.Name] {
			titles = append(titles, objectsOf(volume.Volume)...)
		}
	}
	return distinct(titles)
}

func objectsOf(volume corev1.Volume) []string {
	var titles []string
	switch {
	case volume.Projected != nil:
		for _, source := range volume.Projected.Sources {
			if source.ConfigMap != nil {
				titles = append(titles, "configmap/"+source.ConfigMap.Name)
			} else if source.Secret != nil {
				titles = append(titles, "secret/"+source.Secret.Name)
			}
		}
	case volume.ConfigMap != nil:
		titles = append(titles, "configmap/"+volume.ConfigMap.Name)
	case volume.Secret != nil:
		titles = append(titles, "secret/"+volume.Secret.SecretName)
	}
	return titles
}

var commentLine = regexp.MustCompile(`(?m)^\s*#.*`)

// startScript returns the command of etcd's container and the ConfigMaps that it mounts, without quotes, comments and
// line continuations. It has no Secrets, so a message may quote it.
func (p *planner) startScript() string {
	container := p.Etcd.Container
	container.Lifecycle = manifest.Lifecycle{}
	configMaps := slices.DeleteFunc(slices.Clone(p.Pod().Volumes), func(volume manifest.Volume) bool {
		return volume.ConfigMap == nil || volume.Projected != nil
	})
	text := commentLine.ReplaceAllString(p.scriptsOf(container, configMaps), "")
	return joinLines(strings.NewReplacer(`"`, "", `'`, "").Replace(text))
}

func joinLines(script string) string { return strings.ReplaceAll(script, "\\\n", " ") }
