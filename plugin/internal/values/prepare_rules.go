package values

import (
	"bytes"
	"maps"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/site"
)

const passwordKey = "ETCDCTL_PASSWORD"

// secretCopy is a Secret of the source that the target needs.
type secretCopy struct {
	name, targetName string
	// mustMatch is for the CA, the passwords and the JWT key. The user may give the target its own version of any other.
	mustMatch bool
}

type copyAction int

const (
	copyCreate copyAction = iota
	copyIsDone
	copyKeepOther
	copySkipMissing
	copyRefuseOther
	copyRefuseMissing
)

// decideCopy takes nil for a Secret that does not exist. No Secret is ever replaced, because a cluster may be using it.
func decideCopy(wanted secretCopy, source, target *corev1.Secret) copyAction {
	switch {
	case source == nil && wanted.mustMatch:
		return copyRefuseMissing
	case source == nil:
		return copySkipMissing
	case target == nil:
		return copyCreate
	case haveSameContent(source, target):
		return copyIsDone
	case wanted.mustMatch:
		return copyRefuseOther
	}
	return copyKeepOther
}

// haveSameContent compares only the passwords of users.json, because the target's Job rewrites its other fields.
func haveSameContent(source, target *corev1.Secret) bool {
	if passwords := passwordsIn(source); len(passwords) > 0 {
		return maps.Equal(passwords, passwordsIn(target))
	}
	return maps.EqualFunc(source.Data, target.Data, bytes.Equal)
}

// passwordsIn returns the application users' passwords by name. It is empty for any other Secret.
func passwordsIn(secret *corev1.Secret) map[string]string {
	if secret == nil {
		return nil
	}
	users, _ := site.ParseUsers(secret.Data[site.UsersKey])
	passwords := map[string]string{}
	for name, user := range users {
		passwords[name] = user.Password
	}
	return passwords
}

// bringsOtherPassword is true for a user's own Secret that an earlier release has left. It takes precedence over users.json.
func bringsOtherPassword(own *corev1.Secret, password string) bool {
	return own != nil && string(own.Data[passwordKey]) != password
}

// labelsOfCopy keeps only the mark of a generated Secret, by which `delete-source` later recognizes the copy. Other
// labels could make Helm or a controller claim it.
func labelsOfCopy(source *corev1.Secret) map[string]string {
	if source.Labels[site.ManagerLabel] != site.AgentManager {
		return nil
	}
	return map[string]string{site.ManagerLabel: site.AgentManager}
}
