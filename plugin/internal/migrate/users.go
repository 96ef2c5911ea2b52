package migrate

// The target's agents give etcd the users and passwords of their own Secret. If that is older than the source's, a
// migration would return access that the source has ended.

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func (m *migration) checkUsers(ctx context.Context) error {
	if m.options.isRollback || !site.IsChart(m.facts[site.SourceRole].set) || !site.IsChart(m.facts[site.TargetRole].set) {
		return nil
	}
	source, sourceErr := m.readUsers(ctx, site.SourceRole)
	target, targetErr := m.readUsers(ctx, site.TargetRole)
	if sourceErr != nil || targetErr != nil {
		m.Warnf("cannot compare the applications' users of both sites. The target's users and passwords will replace the source's.")
		return nil
	}
	otherPassword, otherAccess := compareUsers(source, target)
	if len(otherAccess) > 0 && m.hasTargetJoinedBefore(ctx) {
		return refuseUsers("users or prefixes that the source no longer has", otherAccess)
	}
	if len(otherPassword) > 0 {
		return refuseUsers("other passwords than the source", otherPassword)
	}
	if len(otherAccess) > 0 { // the values of a new target may add them on purpose
		m.Warnf("the target will grant access that the source does not, to these users: %s.", strings.Join(otherAccess, ", "))
	}
	return nil
}

func refuseUsers(difference string, names []string) error {
	return cli.Refusef("the target has %s, and would set them in etcd: %s. %s\n"+
		"Repeat `kubectl usher values --prepare`, upgrade the target's release with its output, and then repeat this command.",
		difference, strings.Join(names, ", "), cli.NothingChanged)
}

// readUsers returns nil if the site manages no users. Its error never quotes the Secret.
func (m *migration) readUsers(ctx context.Context, role site.Role) (users, error) {
	where := m.siteOf(role)
	secret, err := kubectl.Find[corev1.Secret](ctx, where.Kubectl, "secret", where.Set+"-users")
	if err != nil || secret == nil {
		return nil, err
	}
	var file struct{ Users users }
	if json.Unmarshal(secret.Data["users.json"], &file) != nil {
		return nil, errors.New("users.json is invalid")
	}
	return file.Users, nil
}

// hasTargetJoinedBefore is true after a rollback, and also if the set record cannot be read.
func (m *migration) hasTargetJoinedBefore(ctx context.Context) bool {
	target := m.sites.Target
	record, err := kubectl.Find[corev1.ConfigMap](ctx, target.Kubectl, "configmap", target.Set+"-usher")
	return err != nil || (record != nil && record.Data["cluster-id"] != "")
}
