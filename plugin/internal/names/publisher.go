// Package names publishes the members of each site of a migration in the DNS of the other. It is the command
// `kubectl usher names`, and `migrate` uses its Publisher. It changes and deletes only objects that have its label.
package names

import (
	"context"
	"errors"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/pair"
	"etcd-usher/plugin/internal/site"
)

// renewEvery is short, because a restarted pod is unreachable from the other site until its address is published.
const renewEvery = 2 * time.Second

// ConflictError means that another Service has the name that the DNS names need. A retry does not help.
type ConflictError struct {
	message string
}

func (e *ConflictError) Error() string { return e.message }

// IsConflict is true for a ConflictError.
func IsConflict(err error) bool {
	_, ok := errors.AsType[*ConflictError](err)
	return ok
}

// Publisher keeps the DNS names of both sites current. Its methods may be called from several goroutines.
type Publisher struct {
	session        *cli.Session
	source, target end
	refreshCommand string
	lookUp         resolver

	busy      chan struct{}           // a lock whose wait ends with a context
	published map[site.Role][]Address // guarded by busy; a role is absent while its published addresses are unknown
}

// end is a site, with the headless Service that gives its pods their names.
type end struct {
	site.Site
	role               site.Role
	namespace, service string
}

// NewPublisher takes the StatefulSets of both sites, and makes no call.
func NewPublisher(session *cli.Session, sites pair.Pair, source, target *appsv1.StatefulSet) *Publisher {
	// Other users read the command, so it has none of this user's kubectl flags.
	shared := sites
	shared.Source.Kubectl.Flags, shared.Target.Kubectl.Flags = nil, nil
	return &Publisher{
		session:        session,
		source:         end{sites.Source, site.SourceRole, source.Namespace, source.Spec.ServiceName},
		target:         end{sites.Target, site.TargetRole, target.Namespace, target.Spec.ServiceName},
		refreshCommand: shared.UsherCommand("names"),
		lookUp:         lookUpHost,
		busy:           make(chan struct{}, 1),
		published:      map[site.Role][]Address{},
	}
}

func readSets(ctx context.Context, sites pair.Pair) (source, target *appsv1.StatefulSet, err error) {
	if source, err = readSet(ctx, sites.Source); err != nil {
		return nil, nil, err
	}
	target, err = readSet(ctx, sites.Target)
	return source, target, err
}

func readSet(ctx context.Context, where site.Site) (*appsv1.StatefulSet, error) {
	set, err := where.StatefulSet(ctx)
	switch {
	case errors.Is(err, kubectl.ErrNotFound):
		return nil, cli.Refusef("there is no StatefulSet %s in context %s", where.Set, where.Kubectl.Context)
	case err != nil:
		return nil, cli.Failf("cannot read the StatefulSet %s in context %s; see kubectl's error above", where.Set, where.Kubectl.Context)
	}
	return set, nil
}

// Renew publishes the addresses of each site if they have changed. It prints every problem, also the one that it
// returns.
func (p *Publisher) Renew(ctx context.Context) error {
	return p.renewAndWarn(ctx, verbosity{conflicts: true, errors: true})
}

// RenewSilently is Renew without any output.
func (p *Publisher) RenewSilently(ctx context.Context) error { return p.renew(ctx, verbosity{}) }

// KeepSilently calls RenewSilently until the context ends, or until there is a conflict. It lets a write that has
// begun finish, so that the names can be removed when it has returned.
func (p *Publisher) KeepSilently(ctx context.Context) {
	for !IsConflict(p.RenewSilently(ctx)) {
		if cli.Pause(ctx, renewEvery) != nil {
			return
		}
	}
}

// SourceAddresses is Addresses for the source.
func (p *Publisher) SourceAddresses(ctx context.Context) ([]Address, error) {
	return readAddresses(ctx, p.source.Site, p.source.service, p.lookUp)
}

// Remove deletes the names of both StatefulSets. KeepSilently must have returned. The error is a complete message.
func (p *Publisher) Remove(ctx context.Context) error {
	return remove(ctx, pair.Pair{Source: p.source.Site, Target: p.target.Site}, p.source.Set, p.target.Set)
}

func (p *Publisher) renewAndWarn(ctx context.Context, shows verbosity) error {
	err := p.renew(ctx, shows)
	if err != nil && !IsConflict(err) && ctx.Err() == nil {
		p.session.Warnf("%v", err)
	}
	return err
}
