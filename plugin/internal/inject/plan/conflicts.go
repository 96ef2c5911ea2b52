package plan

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// refuseConflicts refuses what the agent cannot run beside.
func (p *planner) refuseConflicts() {
	if p.isAmbiguous {
		p.giveUp("several containers appear to run etcd, and the agent manages one member for each pod. " +
			"Give only the member's container a command that begins with etcd")
	}
	for _, name := range []string{p.Document.Name, fmt.Sprint(p.Spec.Raw["serviceName"])} {
		if !objectName.MatchString(name) {
			p.giveUp("the StatefulSet needs a valid name and a serviceName, but has %q", name)
		}
	}
	p.refuseTakenNames()
	p.refuseTakenPort()
	for _, name := range []string{"ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV", "ETCD_DISCOVERY_ENDPOINTS", "ETCD_FORCE_NEW_CLUSTER"} {
		if !slices.Contains([]string{"", "false", "f", "0"}, strings.ToLower(p.Etcd.Settings[name])) {
			p.refuse("%s is set, but the agent must decide how a member starts. Remove that setting", name)
		}
	}
	p.judgeVersion()
}

var (
	objectName       = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`)
	urlWithAgentPort = regexp.MustCompile(fmt.Sprintf(`:%d\b`, AgentPort))
	imageBefore34    = regexp.MustCompile(`:v?(2\.[0-9]+|3\.[0-3]\b)[^/]*$`)
	imageWithVersion = regexp.MustCompile(`:v?3\.[0-9]+[^/]*$`)
	officialImage    = regexp.MustCompile(`(^|/)(coreos|etcd-development|registry\.k8s\.io|k8s\.gcr\.io)/etcd(:[^/]*)?(@.*)?$`)
)

func (p *planner) refuseTakenNames() {
	var names []string
	for _, container := range p.Pod().AllContainers() {
		names = append(names, container.Name)
	}
	for _, volume := range p.Pod().Volumes {
		names = append(names, volume.Name)
	}
	for _, name := range names {
		if slices.Contains([]string{"usher", "usher-install", "usher-token", clientVolume}, name) {
			p.refuse("the pod already has a container or volume named %q which the agent needs. "+
				"If it comes from a drop-in, remove the drop-in's values", name)
		}
	}
}

func (p *planner) refuseTakenPort() {
	for _, container := range p.Pod().AllContainers() {
		for _, port := range container.Ports {
			if port.ContainerPort == AgentPort || port.Name == "usher" {
				p.refuse("the container %s uses the agent's port (%d, named usher). Change that port", container.Name, AgentPort)
			}
		}
	}
	for _, kind := range []string{"CLIENT", "PEER", "METRICS", "CLIENT_HTTP"} {
		if urlWithAgentPort.MatchString(p.Etcd.Settings["ETCD_LISTEN_"+kind+"_URLS"]) {
			p.refuse("etcd listens on the agent's port, %d. Change that port", AgentPort)
		}
	}
}

func (p *planner) judgeVersion() {
	switch image := p.Etcd.Image; {
	case imageBefore34.MatchString(image):
		p.refuse("the image %s is older than etcd 3.4, which introduced learners. See docs/from-old-etcd.md", image)
	case !imageWithVersion.MatchString(image) && !p.options.IsForCheck:
		p.warn("the name of the image %s has no version, and the agent needs etcd 3.4 or later. "+
			"--check reads the version of a running cluster", image)
	}
}

// hasOfficialImage is true for the images of the etcd and Kubernetes projects, also from a mirror. They run plain etcd
// as root.
func (p *planner) hasOfficialImage() bool { return officialImage.MatchString(p.Etcd.Image) }
