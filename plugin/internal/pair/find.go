package pair

import (
	"cmp"
	"context"
	"errors"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

// FromSetAnnotation names the source on a target that was installed from the output of `kubectl usher values`.
const FromSetAnnotation = "etcd-usher.io/from-set"

// FindSets completes the result of Contexts with the StatefulSets that the flags do not name. They need not exist.
func (s *Selection) FindSets(ctx context.Context, sites Pair) (Pair, error) {
	target := sites.Target
	target.Kubectl.Errors = nil // a missing permission is no error here
	var err error
	if s.ToSet == "" {
		if target.Set, err = findTarget(ctx, target.Kubectl, s.FromSet); err != nil {
			return Pair{}, err
		}
		sites.Target.Set = target.Set
	}
	if s.FromSet == "" {
		if sites.Source.Set, err = findSource(ctx, target); err != nil {
			return Pair{}, err
		}
	}
	return sites, nil
}

// findTarget does not require the permission to list StatefulSets: a user who lacks it gets the default.
func findTarget(ctx context.Context, client kubectl.Client, fromSet string) (string, error) {
	sets, err := kubectl.List[appsv1.StatefulSet](ctx, client, "statefulsets")
	if err != nil && !kubectl.IsForbidden(err) {
		return "", cli.Failf("cannot read the StatefulSets in context %s: %v", client.Context, err)
	}
	switch targets := targetsOf(sets, fromSet); len(targets) {
	case 0:
		return site.DefaultSet, nil
	case 1:
		return targets[0], nil
	default:
		return "", cli.Refusef("several StatefulSets in context %s are migration targets: select one with --to-set (%s)",
			client.Context, strings.Join(targets, ", "))
	}
}

// targetsOf returns the names of the StatefulSets that are targets of this source, or of any if it is empty.
func targetsOf(sets []appsv1.StatefulSet, fromSet string) []string {
	var names []string
	for _, set := range sets {
		if source := set.Annotations[FromSetAnnotation]; source != "" && (fromSet == "" || fromSet == source) {
			names = append(names, set.Name)
		}
	}
	return names
}

func findSource(ctx context.Context, target site.Site) (string, error) {
	set, err := target.StatefulSet(ctx)
	switch {
	case errors.Is(err, kubectl.ErrNotFound):
		return site.DefaultSet, nil
	case err != nil:
		return "", cli.Failf("cannot read the StatefulSet %s in context %s: %v", target.Set, target.Kubectl.Context, err)
	}
	return cmp.Or(set.Annotations[FromSetAnnotation], site.DefaultSet), nil
}
