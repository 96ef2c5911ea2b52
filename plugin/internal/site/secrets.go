package site

import (
	"encoding/json"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
)

const (
	// ManagerLabel has the value AgentManager on the Secrets and ConfigMaps that the agent generates.
	ManagerLabel = "app.kubernetes.io/managed-by"
	AgentManager = "etcd-usher"
	// UsersKey is the file in the Secret from which the agents read the application users.
	UsersKey = "users.json"
)

// Users are the application users by name.
type Users map[string]struct {
	Password        string
	Read, ReadWrite []string
}

// ParseUsers reads the file UsersKey. Its error never quotes the file, which has passwords.
func ParseUsers(text []byte) (Users, error) {
	var file struct{ Users Users }
	if json.Unmarshal(text, &file) != nil {
		return nil, errors.New(UsersKey + " is not valid")
	}
	return file.Users, nil
}

// SecretOfVolume returns the Secret's name, or nothing if the pod template has no such volume.
func SecretOfVolume(set *appsv1.StatefulSet, name string) string {
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if volume.Name == name && volume.Secret != nil {
			return volume.Secret.SecretName
		}
	}
	return ""
}
