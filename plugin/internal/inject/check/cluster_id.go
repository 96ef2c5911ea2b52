package check

// This file finds the ID of the cluster for an adoption file.

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// Adoption connects the check of a StatefulSet with its adoption file.
type Adoption struct {
	File      string
	Namespace string // the one that the file has; may be empty
	ClusterID string // the one that the file has; empty if any cluster may be adopted
	// LocationOwner is the file's namespace if the backup location is still the file's, and otherwise empty.
	LocationOwner string
	// Save is called if no verdict says stop. Its error is a complete message.
	Save func(namespace, clusterID string) error
}

func (c *checker) checkClusterID(ctx context.Context) error {
	adopted := c.subject.Adoption
	if adopted == nil || c.isStopped {
		return nil
	}
	c.Progress("reading the cluster ID")
	result := c.ask(ctx, c.withFirstMember("check-members", "--output=json")...)
	if c.clusterID = clusterIDIn(result.stdout); c.clusterID == "" {
		c.report(ctx, judgeMissingClusterID(result))
		return nil
	}
	replaced := ""
	if adopted.ClusterID != "" && adopted.ClusterID != c.clusterID {
		switch record, err := kubectl.Get[corev1.ConfigMap](ctx, c.site.Kubectl, "configmap", recordName(c.site.Set)); {
		case err == nil:
			replaced = record.Data["replaced"]
		case !errors.Is(err, kubectl.ErrNotFound):
			return cli.Failf("cannot read the ConfigMap %s. %s", recordName(c.site.Set), c.State())
		}
	}
	c.report(ctx, judgeClusterID(*adopted, c.subject.Namespace, c.clusterID, replaced))
	return nil
}

func (c *checker) saveAdoption(context.Context) error {
	if c.subject.Adoption == nil || c.isStopped {
		return nil
	}
	if err := c.subject.Adoption.Save(c.subject.Namespace, c.clusterID); err != nil {
		return err
	}
	c.Sayf("Saved %s. Commit it, and pass --adoption=%[1]s in every upgrade.", c.subject.Adoption.File)
	return nil
}

// clusterIDIn takes the result of `check-members`, which has the ID even if an endpoint is not a member.
func clusterIDIn(output string) string {
	var result struct {
		ClusterID string `json:"cluster_id"`
	}
	if json.Unmarshal([]byte(output), &result) != nil || !agent.IsWord(result.ClusterID) {
		return ""
	}
	return result.ClusterID
}

// judgeMissingClusterID takes an answer of `check-members` that has no ID. Only a success or a rejected command line
// points to an older agent.
func judgeMissingClusterID(checked answer) []verdict {
	if checked.exitCode == int(cli.Success) || checked.exitCode == int(cli.Usage) {
		return stop.withText("the agent has reported no cluster ID. Its image may be older than this plugin")
	}
	var result struct {
		Message string `json:"message"`
	}
	if json.Unmarshal([]byte(checked.stdout), &result) != nil || result.Message == "" {
		result.Message, _, _ = strings.Cut(checked.stderr, "\n")
	}
	return stop.withText("cannot read the cluster ID, so repeat the check: %s", result.Message)
}

// judgeClusterID notices a wrong context or namespace. `replaced` has the clusters that a restore has replaced.
func judgeClusterID(adopted Adoption, namespace, running, replaced string) []verdict {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	switch {
	case adopted.Namespace != "" && adopted.Namespace != namespace: // a static bootstrap may give both the same ID
		return stop.withText("%s is for the namespace %s, but this is %s. Each cluster needs its own file and backup location. "+
			"If the file is to be for this cluster from now on, pass --new-cluster", adopted.File, adopted.Namespace, namespace)
	case adopted.ClusterID == "" || adopted.ClusterID == running:
		return ok.withText("the cluster ID is %s", running)
	case slices.Contains(strings.FieldsFunc(replaced, isSeparator), adopted.ClusterID):
		return ok.withText("the cluster ID is %s, because a restore has replaced %s", running, adopted.ClusterID)
	}
	return stop.withText("%s is for the cluster %s, but this is %s. Check the context and the namespace. "+
		"If the file is to be for this cluster from now on, pass --new-cluster", adopted.File, adopted.ClusterID, running)
}
