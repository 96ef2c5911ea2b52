package plan

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/inject/manifest"
)

// mountFor gives the agent the mount of etcd's container that contains a file, and returns that mount. After a refusal,
// it returns a zero Mount. `name` is the setting that names the file.
func (p *planner) mountFor(name, file string) manifest.Mount {
	mount := innermostMount(p.Etcd.VolumeMounts, file)
	if mount.SubPathExpr != "" {
		// The agent's container does not have etcd's variables.
		mount.SubPathExpr = p.expand(mount.SubPathExpr, p.Etcd.Settings)
		mount.Raw = maps.Clone(mount.Raw)
		mount.Raw["subPathExpr"] = mount.SubPathExpr
	}
	switch {
	case file == "":
		p.refuse("%s is not set in the manifests, so the agent cannot find that path. The image may set it. "+
			"Give etcd the path that it uses now, in the container's `env` or as a flag in --command", name)
	case mount.Name == "":
		p.refuse("%s is %q which is not on a volume, so the agent cannot read it. Use an absolute path on a volume. "+
			"Data outside a volume does not survive the restart of its pod", name, file)
	case strings.Contains(mount.SubPathExpr, unknown):
		p.refuse("the subPathExpr of the volume %s uses a variable whose value is not in the input", mount.Name)
	default:
		if !p.Agent.hasMount(mount) {
			p.Agent.Mounts = append(p.Agent.Mounts, mount)
		}
		return mount
	}
	return manifest.Mount{}
}

// isProvidedByPod is true if a file is on a volume that Kubernetes or another container fills.
func (p *planner) isProvidedByPod(file string) bool {
	name := innermostMount(p.Etcd.VolumeMounts, file).Name
	isFilled := func(volume manifest.Volume) bool {
		return volume.Name == name && volume.Has("secret", "configMap", "projected", "csi", "hostPath")
	}
	isShared := func(container manifest.Container) bool {
		return container.Name != p.Etcd.Name && slices.ContainsFunc(container.VolumeMounts, func(mount manifest.Mount) bool { return mount.Name == name })
	}
	return name != "" && (slices.ContainsFunc(p.Pod().Volumes, isFilled) || slices.ContainsFunc(p.Pod().AllContainers(), isShared))
}

func (a *Agent) hasMount(mount manifest.Mount) bool {
	return slices.ContainsFunc(a.Mounts, func(own manifest.Mount) bool { return reflect.DeepEqual(own.Raw, mount.Raw) })
}

// addVolume gives the agent a volume that etcd's container does not have.
func (a *Agent) addVolume(volume corev1.Volume, mountPath string, isReadOnly bool) {
	a.Volumes = append(a.Volumes, volume)
	a.Mounts = append(a.Mounts, manifest.Mount{
		Name: volume.Name, MountPath: mountPath, ReadOnly: isReadOnly,
		// The typed mount would omit `readOnly: false`. That would change the manifests that users have applied.
		Raw: manifest.Object{"name": volume.Name, "mountPath": mountPath, "readOnly": isReadOnly},
	})
}

// innermostMount returns the mount that contains a file, or a zero Mount.
func innermostMount(mounts []manifest.Mount, file string) manifest.Mount {
	var found manifest.Mount
	for _, mount := range mounts {
		if isWithin(file, mount.MountPath) && len(mount.MountPath) > len(found.MountPath) {
			found = mount
		}
	}
	return found
}

// isWithin is true for the directory itself, and for everything below it.
func isWithin(file, directory string) bool {
	return strings.HasPrefix(path.Clean(file)+"/", strings.TrimSuffix(path.Clean(directory), "/")+"/")
}
