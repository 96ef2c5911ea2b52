package kubectl

import (
	"errors"
	"strings"
)

// LastErrorLine returns the last line that the program has printed on standard error, where it states the cause after
// any warnings. If there is none, it returns the text of the error, which must not be nil.
func LastErrorLine(err error) string {
	if failed, ok := errors.AsType[*Error](err); ok && failed.Stderr != "" {
		return failed.Stderr[strings.LastIndexByte(failed.Stderr, '\n')+1:]
	}
	return err.Error()
}

// IsBlockedByExisting is true if the API server has admitted a new object, and refuses it only because the one that it
// is to replace still exists. The check of the quota and that of the name come after all other admission.
func IsBlockedByExisting(err error) bool {
	failed, ok := errors.AsType[*Error](err)
	return ok && (strings.Contains(failed.Stderr, "Error from server (AlreadyExists)") || strings.Contains(failed.Stderr, "exceeded quota"))
}

// IsConflict is true if the API server has refused a change because the object has another resource version.
func IsConflict(err error) bool {
	failed, ok := errors.AsType[*Error](err)
	return ok && strings.Contains(failed.Stderr, "Error from server (Conflict)")
}

// IsForbidden is true if the API server has answered that the user lacks a permission.
func IsForbidden(err error) bool {
	failed, ok := errors.AsType[*Error](err)
	return ok && strings.Contains(failed.Stderr, "Error from server (Forbidden)")
}
