package migrate

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"etcd-usher/plugin/internal/site"
)

// accessCheck is a moment at which the sites are compared.
type accessCheck int

const (
	noAccessCheck accessCheck = iota
	beforeStart               // of the gaining site's first member
	beforeRemoval             // of the source's members, because a migration can pause for days
)

// accessCheckBefore never holds up a rollback to a source that still runs.
func accessCheckBefore(next action, isRollback bool, gainingReplicas int) accessCheck {
	switch {
	case next == stepPrepare, next == stepScaleGaining && isRollback && gainingReplicas == 0:
		return beforeStart
	case (next == stepScaleLosing || next == stepRemoveMember) && !isRollback:
		return beforeRemoval
	}
	return noAccessCheck
}

// access is what a release of charts/etcd lets clients log in with.
type access struct {
	users        site.Users // nil if the site manages none
	deletedUsers []string
	jwtKey       []byte // nil with simple tokens
	login        login  // empty unless it was read
	hadMembers   bool   // its set record has a cluster ID
}

// login is that of a site's agents.
type login struct {
	user      string
	passwords []string // two while the password is being changed
}

// excludes is true if etcd can accept only one of the two logins.
func (l login) excludes(other login) bool {
	return l.user != "" && l.user == other.user &&
		!slices.ContainsFunc(l.passwords, func(each string) bool { return slices.Contains(other.passwords, each) })
}

// compareAccess describes what the gaining site has kept, and the losing site has replaced or removed. `added` names
// users that may be meant, because the values of a new target can add them.
func compareAccess(losing, gaining access, when accessCheck) (outdated, added []string) {
	isReturning := gaining.hadMembers && when == beforeStart
	if losing.jwtKey != nil && gaining.jwtKey != nil && !bytes.Equal(losing.jwtKey, gaining.jwtKey) {
		outdated = append(outdated, "another JWT key")
	}
	if losing.users == nil {
		return outdated, nil
	}
	for _, name := range slices.Sorted(maps.Keys(gaining.users)) {
		current, isListed := losing.users[name]
		kept := gaining.users[name]
		hasMorePrefixes := !covers(current.ReadWrite, kept.ReadWrite) || !covers(slices.Concat(current.Read, current.ReadWrite), kept.Read)
		switch {
		case !isListed && (isReturning || slices.Contains(losing.deletedUsers, name)):
			outdated = append(outdated, "the user "+name)
		case isListed && current.Password != kept.Password:
			outdated = append(outdated, "another password of "+name)
		case !isListed:
			added = append(added, name)
		case hasMorePrefixes:
			outdated = append(outdated, "further prefixes of "+name)
		}
	}
	return outdated, added
}

// covers is true if every key under a wanted prefix is under a granted one.
func covers(granted, wanted []string) bool {
	for _, prefix := range wanted {
		// The agent grants nothing for an empty prefix.
		includesIt := func(each string) bool { return each == prefix || (each != "" && strings.HasPrefix(prefix, each)) }
		if !slices.ContainsFunc(granted, includesIt) {
			return false
		}
	}
	return true
}

// formerUsers takes the key `users` of a set record. For the agents too, an unreadable one counts as absent.
func formerUsers(text string) []string {
	var claims struct{ Former []string }
	if json.Unmarshal([]byte(text), &claims) != nil {
		return nil
	}
	return claims.Former
}
