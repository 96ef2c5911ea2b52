package migrate

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
)

// users are those of a site's users.json, by name.
type users map[string]struct {
	Password        string
	Read, ReadWrite []string
}

// access is what a release of charts/etcd lets clients log in with.
type access struct {
	users        users // nil if the site manages none
	deletedUsers []string
	jwtKey       []byte // nil with simple tokens
	hasLeft      bool   // the site had members before this migration
}

// compareAccess describes what the gaining site has kept, and the losing site has replaced or removed. `added` names
// users whose further access may be meant, because the values of a new target can grant it.
func compareAccess(losing, gaining access) (outdated, added []string) {
	if losing.jwtKey != nil && gaining.jwtKey != nil && !bytes.Equal(losing.jwtKey, gaining.jwtKey) {
		outdated = append(outdated, "another JWT key")
	}
	if losing.users == nil {
		return outdated, nil
	}
	for _, name := range slices.Sorted(maps.Keys(gaining.users)) {
		current, isListed := losing.users[name]
		kept := gaining.users[name]
		hasMorePrefixes := !containsAll(current.ReadWrite, kept.ReadWrite) || !containsAll(slices.Concat(current.Read, current.ReadWrite), kept.Read)
		switch {
		case !isListed && (gaining.hasLeft || slices.Contains(losing.deletedUsers, name)):
			outdated = append(outdated, "the user "+name)
		case isListed && current.Password != kept.Password:
			outdated = append(outdated, "another password of "+name)
		case hasMorePrefixes && gaining.hasLeft:
			outdated = append(outdated, "further prefixes of "+name)
		case hasMorePrefixes || !isListed:
			added = append(added, name)
		}
	}
	return outdated, added
}

func containsAll(list, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(each string) bool { return !slices.Contains(list, each) })
}

// formerUsers takes the key `users` of a set record. For the agents too, an unreadable one counts as absent.
func formerUsers(text string) []string {
	var claims struct{ Former []string }
	if json.Unmarshal([]byte(text), &claims) != nil {
		return nil
	}
	return claims.Former
}

// jwtSecretOf returns nothing for a release with simple tokens.
func jwtSecretOf(set *appsv1.StatefulSet) string {
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if volume.Name == "jwt-key" && volume.Secret != nil {
			return volume.Secret.SecretName
		}
	}
	return ""
}
