package permit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
)

// editAttempts allows for the agents, which write the set record too.
const editAttempts = 3

// Record is the set record (the state ConfigMap). Its methods print the cause of a failure as kubectl does.
type Record struct {
	Kubectl   kubectl.Client
	ConfigMap string
}

// Has tells whether the permit is in the record.
func (r Record) Has(ctx context.Context, permit string) (bool, error) {
	permits, _, err := r.read(ctx)
	return slices.Contains(permits, permit), err
}

// Add writes the permit, and keeps those of other pods.
func (r Record) Add(ctx context.Context, permit string) error {
	return r.edit(ctx, func(permits []string) []string { return append(without(permits, permit), permit) })
}

// Withdraw removes the permit, and keeps those of other pods.
func (r Record) Withdraw(ctx context.Context, permit string) error {
	return r.edit(ctx, func(permits []string) []string { return without(permits, permit) })
}

// edit is a compare-and-swap, so it cannot bring back a permit that another pod has used meanwhile. Only a conflict
// is retried: after a lost response, the pod may have used the permit already.
func (r Record) edit(ctx context.Context, change func(permits []string) []string) (err error) {
	for range editAttempts {
		permits, version, readErr := r.read(ctx)
		if readErr != nil {
			return readErr
		}
		if err = destructive.SetPermits(r.Kubectl, r.ConfigMap, version, change(permits)).Run(ctx); !kubectl.IsConflict(err) {
			return err
		}
	}
	return err
}

func (r Record) read(ctx context.Context) (permits []string, resourceVersion string, err error) {
	record, err := kubectl.Get[corev1.ConfigMap](ctx, r.Kubectl, "configmap", r.ConfigMap)
	if errors.Is(err, kubectl.ErrNotFound) && r.Kubectl.Errors != nil {
		_, _ = fmt.Fprintf(r.Kubectl.Errors, "error: %v\n", err)
	}
	if err != nil {
		return nil, "", err
	}
	return splitPermits(record.Data["permit"]), record.ResourceVersion, nil
}
