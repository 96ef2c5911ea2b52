package values

import (
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/etcdflags"
	"etcd-usher/plugin/internal/site"
)

const (
	jwtKeyFile = "/etc/etcd/jwt/jwt.key"
	// The chart shortens its name to these lengths, to leave room for its suffixes.
	maxNameBytes            = 40
	maxRestoreTestNameBytes = 39
)

// source is the StatefulSet that is migrated.
type source struct {
	set      *appsv1.StatefulSet
	etcd     *corev1.Container
	settings etcdflags.List
	// keepsFormerName is true if the target's namespace has a Service of the source's release, under the name that the
	// source had before an earlier migration.
	keepsFormerName bool
}

// etcdContainer returns the first container that runs etcd, or nil.
func etcdContainer(set *appsv1.StatefulSet) *corev1.Container {
	containers := set.Spec.Template.Spec.Containers
	if at := slices.IndexFunc(containers, runsEtcd); at >= 0 {
		return &containers[at]
	}
	return nil
}

var (
	companionImage = regexp.MustCompile(`^(etcd-usher|etcd-druid|etcdbr)`)
	etcdImage      = regexp.MustCompile(`^etcd([:@]|$)`)
)

func runsEtcd(container corev1.Container) bool {
	image := afterLast(container.Image, "/")
	if container.Name == site.SidecarContainer || container.Name == site.InitContainer || companionImage.MatchString(image) {
		return false
	}
	return container.Name == "etcd" || etcdImage.MatchString(image)
}

// chooseSource returns the only StatefulSet that runs etcd and, unless `name` is empty, has that name. `place` is for
// the errors.
func chooseSource(sets []appsv1.StatefulSet, name, place string) (*appsv1.StatefulSet, error) {
	var chosen *appsv1.StatefulSet
	var running []string
	exists := false
	for i := range sets {
		if name != "" && sets[i].Name != name {
			continue
		}
		exists = true
		if etcdContainer(&sets[i]) != nil {
			chosen, running = &sets[i], append(running, sets[i].Name)
		}
	}
	switch {
	case len(running) == 1:
		return chosen, nil
	case len(running) > 1:
		return nil, cli.Refusef("several StatefulSets in the %s run etcd: select one with --from-set (%s)", place, strings.Join(running, ", "))
	case name == "":
		return nil, cli.Refusef("no StatefulSet in the %s runs etcd. Select another namespace with -n", place)
	case exists:
		return nil, cli.Refusef("the StatefulSet %s does not run etcd", name)
	}
	return nil, cli.Refusef("there is no StatefulSet %s in the %s", name, place)
}

// refusePartialTLS recognizes keepPlaintext of charts/etcd. The target could match neither scheme for long.
func (s source) refusePartialTLS() error {
	if ports := s.settings.PlaintextBesideTLS(); s.isChart() && len(ports) > 0 {
		return cli.Refusef("the source is partway through enabling TLS (tls.%s.keepPlaintext is set). "+
			"Finish that before you migrate: see docs/tls.md", ports[0])
	}
	return nil
}

func (s source) isChart() bool { return site.IsChart(s.set) }

func (s source) pod() *corev1.PodSpec { return &s.set.Spec.Template.Spec }

// agent returns the sidecar, or nil.
func (s source) agent() *corev1.Container { return site.Container(s.pod(), site.SidecarContainer) }

// agentSetting returns the first line of the variable USHER_`name`.
func (s source) agentSetting(name string) string {
	line, _, _ := strings.Cut(site.Variable(s.agent(), "USHER_"+name), "\n")
	return line
}

// targetName differs from the source's, because the members of each site are published in the DNS of the other.
func (s source) targetName() string {
	const suffix = "-b"
	switch name, hasSuffix := strings.CutSuffix(s.set.Name, suffix); {
	case hasSuffix && s.keepsFormerName:
		return name + "-c"
	case hasSuffix:
		return name
	}
	return truncated(s.set.Name, maxNameBytes-len(suffix)) + suffix
}

// members is the size of the target. A source that is scaled to 0 counts as one with the chart's default.
func (s source) members() int {
	if replicas := site.Replicas(s.set); replicas > 0 {
		return replicas
	}
	return 3
}

// hasChartJWT is true if the tokens are signed as auth.jwt of charts/etcd does it.
func (s source) hasChartJWT() bool {
	return s.isChart() && strings.HasPrefix(s.settings.Get("auth-token"), "jwt,priv-key="+jwtKeyFile+",sign-method=HS256,ttl=")
}

// secretOf returns the Secret from which a file is mounted in any container, or nothing.
func (s source) secretOf(file string) string {
	volumeName, longest := "", 0
	for _, container := range slices.Concat(s.pod().Containers, s.pod().InitContainers) {
		for _, mount := range container.VolumeMounts {
			if directory := strings.TrimSuffix(mount.MountPath, "/"); len(directory) > longest && strings.HasPrefix(file, directory+"/") {
				volumeName, longest = mount.Name, len(directory)
			}
		}
	}
	for _, volume := range s.pod().Volumes {
		if volume.Name != volumeName {
			continue
		}
		if volume.Secret != nil {
			return volume.Secret.SecretName
		}
		// With tls.caBundle, the chart projects the certificate's Secret, followed by the bundle.
		if secrets := projectionOf(volume).secrets; s.isChart() && strings.HasSuffix(volume.Name, "-tls") && len(secrets) > 0 {
			return secrets[0]
		}
	}
	return ""
}

// projection has the names and keys in a projected volume, in their order.
type projection struct {
	secrets, configMaps, keys []string
}

func projectionOf(volume corev1.Volume) projection {
	var found projection
	if volume.Projected == nil {
		return found
	}
	for _, part := range volume.Projected.Sources {
		var items []corev1.KeyToPath
		if part.Secret != nil {
			found.secrets, items = append(found.secrets, part.Secret.Name), part.Secret.Items
		}
		if part.ConfigMap != nil {
			found.configMaps, items = append(found.configMaps, part.ConfigMap.Name), part.ConfigMap.Items
		}
		for _, item := range items {
			found.keys = append(found.keys, item.Key)
		}
	}
	return found
}

// password says where the source's pods get the password for etcd. A field is empty if that is unknown.
type password struct {
	user, file  string
	secret, key string
}

func (s source) password() password {
	found := password{file: s.settings.Get("root-password-file")}
	if found.file == "" {
		found.user, found.file = s.agentSetting("USER"), s.agentSetting("PASSWORD_FILE")
	}
	found.secret, found.key = s.secretOf(found.file), afterLast(found.file, "/")
	for _, variable := range s.etcd.Env {
		if variable.Name == "ETCD_ROOT_PASSWORD" && variable.ValueFrom != nil && variable.ValueFrom.SecretKeyRef != nil {
			found.secret, found.key = variable.ValueFrom.SecretKeyRef.Name, variable.ValueFrom.SecretKeyRef.Key
		}
	}
	return found
}

// splitImage returns the repository and the tag of an image, without its digest.
func splitImage(image string) (repository, tag string) {
	repository, _, _ = strings.Cut(image, "@")
	if !strings.Contains(afterLast(repository, "/"), ":") {
		return repository, ""
	}
	tag = afterLast(repository, ":")
	return strings.TrimSuffix(repository, ":"+tag), tag
}

// afterLast returns the whole text if it has no separator.
func afterLast(text, separator string) string {
	if _, after, isFound := strings.CutLast(text, separator); isFound {
		return after
	}
	return text
}

func truncated(name string, maxBytes int) string { return name[:min(len(name), maxBytes)] }
