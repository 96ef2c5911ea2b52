package plan

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/inject/manifest"
)

// selectSets returns a planner for each selected StatefulSet that runs etcd without the agent, and a message for each
// that has it.
func (in *input) selectSets() (selected []*planner, unchanged []string, err error) {
	var names []string
	for _, document := range in.documents {
		candidate := in.findEtcd(document)
		if candidate == nil {
			continue
		}
		names = append(names, document.Name)
		switch image := agentImage(candidate.Pod()); {
		case in.options.Set != "" && in.options.Set != document.Name:
		case image != "":
			unchanged = append(unchanged, fmt.Sprintf("%s: unchanged, because it already runs etcd-usher (%s)", document.Title(), image))
		default:
			selected = append(selected, candidate)
		}
	}
	switch {
	case in.err != nil:
		err = in.err
	case len(names) == 0:
		err = errors.New("the input has no StatefulSet (apps/v1) that runs etcd. Check that the chart's etcd is enabled, and is not a Deployment. " +
			"If a script starts it, name the StatefulSet with --set")
	case in.options.Set != "" && !slices.Contains(names, in.options.Set):
		err = fmt.Errorf("the input has no etcd StatefulSet %q. It has: %s", in.options.Set, strings.Join(names, ", "))
	case in.options.Command != "" && len(selected) > 1:
		err = fmt.Errorf("--command is for one StatefulSet. Select it with --set: %s", strings.Join(names, ", "))
	}
	return selected, unchanged, err
}

// agentImage returns nothing if the pod does not run the agent.
func agentImage(pod manifest.Pod) string {
	for _, container := range slices.Backward(pod.AllContainers()) {
		if container.Name == "usher" && slices.Contains(container.Args, "sidecar") {
			return container.Image
		}
	}
	return ""
}

// evidence is how certain it is that a container runs a member of etcd.
type evidence int

const (
	noEvidence evidence = iota
	weakEvidence
	peerURLInOtherImage
	memberInEtcdImage
	etcdCommand
)

// findEtcd returns nil unless the document is a StatefulSet that runs etcd. It takes the container with the strongest
// evidence. The agent is evidence too, because its launcher replaces a command that may have been the only other one.
func (in *input) findEtcd(document *manifest.Document) *planner {
	if document.Kind != "StatefulSet" || document.Object["apiVersion"] != "apps/v1" {
		return nil
	}
	var set manifest.StatefulSet
	in.decode(document, &set)
	p := &planner{
		input: in, Set: &Set{Document: document, Spec: set.Spec},
		neighbors: manifest.NeighborsIn(document.Namespace, in.documents), labels: set.Metadata.Labels,
	}
	best := noEvidence
	for i, container := range p.Pod().Containers {
		found := evidenceIn(container)
		if found == noEvidence && best == noEvidence && p.startsMemberByScript(container) {
			found = weakEvidence
		}
		switch {
		case found > best:
			best, p.Etcd, p.isAmbiguous = found, Etcd{Container: container, Index: i}, false
		case found == best:
			p.isAmbiguous = true
		}
	}
	if best == noEvidence && agentImage(p.Pod()) == "" {
		return nil
	}
	return p
}

var (
	etcdImage      = regexp.MustCompile(`(^|/)etcd(:[^/]*)?(@.*)?$`)
	proxyCommand   = regexp.MustCompile(`etcd\s+(grpc-proxy|gateway)\b|^(grpc-proxy|gateway) `)
	peerURLSetting = regexp.MustCompile(`(?i)initial[-_]advertise[-_]peer[-_]urls`)
)

func isProxy(container manifest.Container) bool {
	return proxyCommand.MatchString(strings.Join(container.Words(), " "))
}

func evidenceIn(container manifest.Container) evidence {
	words := container.Words()
	hasEtcdImage := etcdImage.MatchString(container.Image)
	hasPeerURL := peerURLSetting.MatchString(manifest.JSON(words, container.Raw["env"]))
	hasPeerPort := mentions(":2380", container.Raw["ports"])
	usesEntryPoint := len(words) == 0 || strings.HasPrefix(words[0], "-")
	switch {
	case isProxy(container):
		return noEvidence
	case len(words) > 0 && path.Base(words[0]) == "etcd":
		return etcdCommand
	case hasEtcdImage && (hasPeerURL || usesEntryPoint || hasPeerPort):
		return memberInEtcdImage
	case hasPeerURL:
		return peerURLInOtherImage
	case hasPeerPort && strings.Contains(container.Image, "etcd"):
		return weakEvidence
	}
	return noEvidence
}

func (p *planner) startsMemberByScript(container manifest.Container) bool {
	texts := []any{container.Words(), p.filesOf(container, p.Pod(), "")}
	isLikely := etcdImage.MatchString(container.Image) && mentions("advertise-peer-urls", texts)
	// A single member needs no peer URL. A client URL alone is enough only if the user has named this StatefulSet.
	isNamed := p.options.Set == p.Document.Name && mentions("listen-client-urls", texts)
	return !isProxy(container) && (isLikely || isNamed)
}
