package migrate

// The site that gains members gives etcd the users, passwords and JWT key of its own Secrets. If those are older than
// the other site's, a migration would return access that the other site has ended.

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

// checkAccessBefore checks before a site starts its first member. It checks again before the source's members leave,
// because a migration can pause for days. A rollback to a source that still runs is never held up.
func (m *migration) checkAccessBefore(ctx context.Context, next action) error {
	isRollback := m.options.isRollback
	switch {
	case next == stepPrepare, next == stepScaleGaining && isRollback && site.Replicas(m.facts[m.gaining].set) == 0:
		return m.checkAccess(ctx, false)
	case (next == stepScaleLosing || next == stepRemoveMember) && !isRollback && !m.isAccessChecked:
		m.isAccessChecked = true
		return m.checkAccess(ctx, true)
	}
	return nil
}

func (m *migration) checkAccess(ctx context.Context, isUnderWay bool) error {
	if !site.IsChart(m.facts[m.losing].set) || !site.IsChart(m.facts[m.gaining].set) {
		return nil
	}
	losing, losingErr := m.readAccess(ctx, m.losing)
	gaining, gainingErr := m.readAccess(ctx, m.gaining)
	if losingErr != nil || gainingErr != nil {
		m.Warnf("cannot compare the users and the JWT keys of both sites. Those of the %s will take effect.", m.gaining)
		return nil
	}
	gaining.hasLeft = gaining.hasLeft && !isUnderWay
	outdated, added := compareAccess(losing, gaining)
	if len(outdated) > 0 {
		return cli.Refusef("the %s would return access that the %s has ended. It still has %s.\n%s",
			m.gaining, m.losing, strings.Join(outdated, ", "), m.adviceForOutdatedAccess())
	}
	if len(added) > 0 && !isUnderWay {
		m.Warnf("the target will grant access that the source does not, to these users: %s.", strings.Join(added, ", "))
	}
	return nil
}

func (m *migration) adviceForOutdatedAccess() string {
	if m.options.isRollback {
		return "Migrate to a new release instead (docs/migrate-between-clusters.md)."
	}
	return "Repeat `kubectl usher values --prepare`, do what it says, and upgrade the target's release with its output. Then repeat this command."
}

// readAccess leaves empty what the site does not have. Its error never quotes a Secret.
func (m *migration) readAccess(ctx context.Context, role site.Role) (found access, err error) {
	client, set := m.siteOf(role).Kubectl, m.facts[role].set
	var file struct{ Users users }
	text, err := readSecretKey(ctx, client, set.Name+"-users", "users.json")
	if err != nil || (text != nil && json.Unmarshal(text, &file) != nil) {
		return access{}, errors.New("cannot read users.json")
	}
	found.users = file.Users
	if name := jwtSecretOf(set); name != "" {
		if found.jwtKey, err = readSecretKey(ctx, client, name, "jwt.key"); err != nil {
			return access{}, err
		}
	}
	record, err := kubectl.Find[corev1.ConfigMap](ctx, client, "configmap", site.RecordName(set))
	if record != nil {
		found.hasLeft, found.deletedUsers = record.Data["cluster-id"] != "", formerUsers(record.Data["users"])
	}
	return found, err
}

// readSecretKey returns nil if the Secret does not exist.
func readSecretKey(ctx context.Context, client kubectl.Client, name, key string) ([]byte, error) {
	secret, err := kubectl.Find[corev1.Secret](ctx, client, "secret", name)
	if secret == nil {
		return nil, err
	}
	return secret.Data[key], err
}
