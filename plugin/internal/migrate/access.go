package migrate

// The site that gains members gives etcd the users, passwords and JWT key of its own Secrets. If those are older than
// the other site's, a migration would return access that the other site has ended.

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	// accessDiffers is the name of this check in --ignore-checks. Only the plugin knows it.
	accessDiffers = "access-differs"
	jwtKeyFile    = "jwt.key"
)

func (m *migration) checkAccessBefore(ctx context.Context, next action) error {
	when := accessCheckBefore(next, m.options.isRollback, site.Replicas(m.facts[m.gaining].set))
	if when == noAccessCheck || when == m.accessChecked || !site.IsChart(m.facts[m.losing].set) || !site.IsChart(m.facts[m.gaining].set) {
		return nil
	}
	if err := m.checkAccess(ctx, when); err != nil {
		return err
	}
	m.accessChecked = when
	return nil
}

func (m *migration) checkAccess(ctx context.Context, when accessCheck) error {
	losing, err := m.readAccess(ctx, m.losing)
	if err != nil {
		return m.cannotCompareAccess(m.losing, err)
	}
	gaining, err := m.readAccess(ctx, m.gaining)
	if err != nil {
		return m.cannotCompareAccess(m.gaining, err)
	}
	if losing.login.excludes(gaining.login) {
		return m.refuseLogin(gaining.login.user)
	}
	differences, added := compareAccess(losing, gaining, when)
	if len(differences) > 0 {
		found := fmt.Sprintf("the %s would grant access that the %s does not. It has %s.", m.gaining, m.losing, strings.Join(differences, ", "))
		if !m.options.ignores(accessDiffers) {
			return cli.Refusef("%s\nIf you have changed that at the %s on purpose, add --ignore-checks=%s.\nOtherwise, %s",
				found, m.gaining, accessDiffers, m.adviceForOutdatedAccess())
		}
		m.Warnf("%s IGNORED by --ignore-checks.", found)
	}
	if len(added) > 0 {
		m.Warnf("the target will grant access that the source does not, to these users: %s.", strings.Join(added, ", "))
	}
	return nil
}

// refuseLogin has no override, because the pods that a rollback starts could never join.
func (m *migration) refuseLogin(user string) error {
	return cli.Refusef("the %s's agents could not log in, because they have another password of %s than the %s. No pod was started.\n"+
		"Instead of a rollback, migrate to a new release (docs/migrate-between-clusters.md).", m.gaining, user, m.losing)
}

// cannotCompareAccess lets a user go on who may not read Secrets, because 0.3.0 needed no such permission.
func (m *migration) cannotCompareAccess(role site.Role, cause error) error {
	found := fmt.Sprintf("cannot compare the users and the JWT keys of both sites. At the %s: %s.", role, kubectl.LastErrorLine(cause))
	if kubectl.IsForbidden(cause) || m.options.ignores(accessDiffers) {
		m.Warnf("%s Those of the %s will take effect.", found, m.gaining)
		return nil
	}
	return cli.Failf("%s\nTo let those of the %s take effect without a comparison, add --ignore-checks=%s.\n"+
		"Otherwise, correct that, and repeat this command.", found, m.gaining, accessDiffers)
}

func (m *migration) adviceForOutdatedAccess() string {
	if m.options.isRollback {
		return "migrate to a new release instead (docs/migrate-between-clusters.md)."
	}
	return "repeat `kubectl usher values --prepare` with a new output file, and do what it says. " +
		"Replace the target's values file with the new one, because the old one would return that access. Then repeat this command."
}

// readAccess leaves empty what the site's pods do not mount. Its error never quotes a Secret.
func (m *migration) readAccess(ctx context.Context, role site.Role) (found access, err error) {
	client, set := m.siteOf(role).Kubectl.Quiet(), m.facts[role].set
	if name := site.SecretOfVolume(set, "users"); name != "" {
		data, err := readSecret(ctx, client, name, site.UsersKey)
		if err != nil {
			return access{}, err
		}
		if found.users, err = site.ParseUsers(data[site.UsersKey]); err != nil {
			return access{}, err
		}
	}
	if name := site.SecretOfVolume(set, "jwt-key"); name != "" {
		data, err := readSecret(ctx, client, name, jwtKeyFile)
		if err != nil {
			return access{}, err
		}
		found.jwtKey = data[jwtKeyFile]
	}
	if m.options.isRollback { // otherwise the preflight checks try the login
		if found.login, err = readLogin(ctx, client, set); err != nil {
			return access{}, err
		}
	}
	record, err := kubectl.Find[corev1.ConfigMap](ctx, client, "configmap", site.RecordName(set))
	if record != nil {
		found.hadMembers, found.deletedUsers = record.Data["cluster-id"] != "", formerUsers(record.Data["users"])
	}
	return found, err
}

// readLogin returns none for agents without a password, or with a second login for the other site.
func readLogin(ctx context.Context, client kubectl.Client, set *appsv1.StatefulSet) (login, error) {
	name := site.SecretOfVolume(set, "auth")
	if name == "" || site.SecretOfVolume(set, "join-auth") != "" {
		return login{}, nil
	}
	key := path.Base(site.AgentVariable(set, "USHER_PASSWORD_FILE"))
	data, err := readSecret(ctx, client, name, key)
	if err != nil {
		return login{}, err
	}
	found := login{user: site.AgentVariable(set, "USHER_USER")}
	for _, each := range []string{key, key + ".previous"} {
		if password := strings.TrimRight(string(data[each]), "\r\n"); password != "" {
			found.passwords = append(found.passwords, password)
		}
	}
	return found, nil
}

// readSecret returns all data of a Secret that has this key.
func readSecret(ctx context.Context, client kubectl.Client, name, key string) (map[string][]byte, error) {
	secret, err := kubectl.Find[corev1.Secret](ctx, client, "secret", name)
	switch {
	case err != nil:
		return nil, err
	case secret == nil:
		return nil, errors.New("the Secret " + name + " does not exist")
	case len(secret.Data[key]) == 0:
		return nil, errors.New("the Secret " + name + " has no " + key)
	}
	return secret.Data, nil
}
