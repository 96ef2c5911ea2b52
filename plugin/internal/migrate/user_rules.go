package migrate

import (
	"maps"
	"slices"
)

// users are those of a site's users.json, by name. It is nil if the site manages none.
type users map[string]struct {
	Password        string
	Read, ReadWrite []string
}

// compareUsers returns the target's users that have another password, and those that have a prefix or a name which the
// source lacks. A source that manages no users has no opinion.
func compareUsers(source, target users) (otherPassword, otherAccess []string) {
	if source == nil {
		return nil, nil
	}
	for _, name := range slices.Sorted(maps.Keys(target)) {
		theirs, isListed := source[name]
		ours := target[name]
		if isListed && theirs.Password != ours.Password {
			otherPassword = append(otherPassword, name)
		}
		if !isListed || !containsAll(theirs.ReadWrite, ours.ReadWrite) || !containsAll(slices.Concat(theirs.Read, theirs.ReadWrite), ours.Read) {
			otherAccess = append(otherAccess, name)
		}
	}
	return otherPassword, otherAccess
}

func containsAll(list, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(each string) bool { return !slices.Contains(list, each) })
}
