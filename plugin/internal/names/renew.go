package names

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/destructive"
	"etcd-usher/plugin/internal/kubectl"
)

// writeGrace is how long a write may continue after its context has ended. The API server could still carry out the
// request of a killed kubectl, and so recreate a name that is being deleted.
const writeGrace = 10 * time.Second

// verbosity selects what a renewal prints.
type verbosity struct {
	changes   bool // each Service that is published
	conflicts bool
	errors    bool // those of kubectl, and warnings
}

// renewal is one update of the names of both sites.
type renewal struct {
	*Publisher
	shows verbosity
}

func (p *Publisher) renew(ctx context.Context, shows verbosity) error {
	select {
	case p.busy <- struct{}{}:
		defer func() { <-p.busy }()
	case <-ctx.Done():
		return ctx.Err()
	}
	source, target := p.source, p.target
	if !shows.errors {
		source.Site, target.Site = source.Quiet(), target.Quiet()
	}
	r := renewal{p, shows}
	if err := r.update(ctx, source, target); err != nil {
		return err
	}
	return r.update(ctx, target, source)
}

// update publishes the pods of `home` in the DNS of `remote`, unless their addresses are unchanged.
func (r renewal) update(ctx context.Context, home, remote end) error {
	addresses, err := readAddresses(ctx, home.Site, home.service, r.lookUp)
	if err != nil {
		return err
	}
	if published, isKnown := r.published[home.role]; isKnown && slices.Equal(published, addresses) {
		return nil
	}
	delete(r.published, home.role)
	if err := r.publish(ctx, home, remote, addresses); err != nil {
		return err
	}
	r.published[home.role] = addresses
	return nil
}

// publish uses two namespaces if they differ. A fully qualified name has that of its pod, and a short name is resolved
// in that of the pod that asks.
func (r renewal) publish(ctx context.Context, home, remote end, addresses []Address) error {
	for _, namespace := range slices.Compact([]string{home.namespace, remote.namespace}) {
		holder, err := readHolder(ctx, home, remote, namespace)
		switch {
		case err != nil:
			return err
		case holder == heldByPods:
			return nil
		case holder == heldByStranger && namespace == home.namespace:
			return r.conflict(home, remote)
		case holder == heldByPlugin:
			if err := r.write(ctx, remote, records{namespace, home.service, home.Set, addresses, r.refreshCommand}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r renewal) conflict(home, remote end) error {
	message := fmt.Sprintf("context %s already has a Service %s/%s, so the DNS names of the members in %s were not published there",
		remote.Kubectl.Context, home.namespace, home.service, home.Kubectl.Context)
	if r.shows.conflicts {
		r.session.Say(message + ". This is harmless if their URLs resolve by other means; otherwise see docs/migrate-between-clusters.md")
	}
	return &ConflictError{message}
}

// holder says to whom the name of a Service belongs.
type holder int

const (
	heldByStranger holder = iota
	heldByPlugin          // also if no Service has the name
	heldByPods            // it is the pods' own Service, because both contexts refer to one cluster
)

// holderOf compares the Service that has the name with the pods' own. Each is nil if it does not exist.
func holderOf(existing, own *corev1.Service) holder {
	switch {
	case existing == nil || existing.Labels[destructive.NamesLabel] != "":
		return heldByPlugin
	case own != nil && own.UID != "" && own.UID == existing.UID:
		return heldByPods
	}
	return heldByStranger
}

func readHolder(ctx context.Context, home, remote end, namespace string) (holder, error) {
	existing, err := readService(ctx, remote.Kubectl.In(remote.Kubectl.Context, namespace), home.service)
	if err != nil {
		return heldByStranger, err
	}
	if holderOf(existing, nil) == heldByPlugin {
		return heldByPlugin, nil
	}
	own, err := readService(ctx, home.Kubectl.In(home.Kubectl.Context, home.namespace), home.service)
	return holderOf(existing, own), err
}

// readService returns nil if the Service does not exist.
func readService(ctx context.Context, client kubectl.Client, name string) (*corev1.Service, error) {
	service, err := kubectl.Get[corev1.Service](ctx, client, "service", name)
	if err != nil && !errors.Is(err, kubectl.ErrNotFound) {
		return nil, cli.Failf("cannot read the Service %s/%s in context %s; see kubectl's error above", client.Namespace, name, client.Context)
	}
	return service, nil
}

func (r renewal) write(ctx context.Context, remote end, names records) error {
	client := remote.Kubectl.In(remote.Kubectl.Context, "") // the objects name their namespace
	if err := apply(ctx, client, names.headlessService(), names.endpointSlice()); err != nil {
		return cli.Failf("cannot publish the DNS names in context %s; see kubectl's error above. "+
			"`kubectl usher names --help` lists the required permissions", client.Context)
	}
	// The quiet client hides kubectl's warning that Endpoints are deprecated.
	err := apply(ctx, client.Quiet(), names.endpoints())
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil && r.shows.errors {
		r.session.Warnf("the DNS names in context %s work with CoreDNS, but not with kube-dns, because Endpoints cannot be written: %s",
			client.Context, kubectl.LastErrorLine(err))
	}
	if r.shows.changes {
		r.session.Sayf("Published %d addresses of %s in %s, as the Service %s/%s.",
			len(names.addresses), names.set, client.Context, names.namespace, names.service)
	}
	return nil
}

// apply begins no write after the context has ended, and gives one that has begun writeGrace to finish.
func apply(ctx context.Context, client kubectl.Client, objects ...runtime.Object) error {
	input, err := manifest(objects...)
	if err = errors.Join(err, ctx.Err()); err != nil {
		return err
	}
	extended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(writeGrace, cancel) })()
	_, err = client.RunWithInput(extended, input, "apply", "-f", "-")
	return err
}
