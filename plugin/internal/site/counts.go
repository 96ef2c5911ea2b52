package site

import (
	"context"
	"errors"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// FullSizeAnnotation keeps the number of members of a StatefulSet while a migration or a restore scales it.
const FullSizeAnnotation = "etcd-usher.io/members"

// ReplicaCountAnnotation is the replicaCount with which charts/etcd was rendered. No other chart sets it.
const ReplicaCountAnnotation = "etcd-usher.io/replica-count"

// IsChart is true if charts/etcd has rendered the StatefulSet.
func IsChart(set *appsv1.StatefulSet) bool { return set.Annotations[ReplicaCountAnnotation] != "" }

// Role is the part of a StatefulSet in a migration, as messages name it. Other commands work on a target.
type Role string

// The roles. A rollback does not change them.
const (
	SourceRole Role = "source"
	TargetRole Role = "target"
)

// Counts is the size of a StatefulSet.
type Counts struct {
	Replicas int
	FullSize int // 0 if the annotation is absent, or is not a positive number
	HasAgent bool
}

// CountsOf returns the size of the StatefulSet.
func CountsOf(set *appsv1.StatefulSet) Counts {
	counts := Counts{Replicas: Replicas(set), HasAgent: Container(&set.Spec.Template.Spec, SidecarContainer) != nil}
	if fullSize, err := strconv.Atoi(set.Annotations[FullSizeAnnotation]); err == nil && fullSize > 0 {
		counts.FullSize = fullSize
	}
	return counts
}

// RequireStatefulSet is StatefulSet with errors that are complete messages. A missing StatefulSet is a refusal.
func (s Site) RequireStatefulSet(ctx context.Context, role Role) (*appsv1.StatefulSet, error) {
	set, err := s.StatefulSet(ctx)
	switch {
	case errors.Is(err, kubectl.ErrNotFound) && role == SourceRole:
		return nil, cli.Refusef("the source StatefulSet %s does not exist. Select it with --from-set", s.Set)
	case errors.Is(err, kubectl.ErrNotFound):
		return nil, cli.Refusef("the target StatefulSet %s does not exist. Install it first, with the output of `kubectl usher values` "+
			"(docs/migrate-between-clusters.md), or select it with --to-set", s.Set)
	case err != nil:
		return nil, cli.Failf("cannot read the StatefulSet %s in context %s; see kubectl's error above.", s.Set, s.Kubectl.Context)
	}
	return set, nil
}
