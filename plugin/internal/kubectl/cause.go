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

// IsForbidden is true if the API server has answered that the user lacks a permission.
func IsForbidden(err error) bool {
	failed, ok := errors.AsType[*Error](err)
	return ok && strings.Contains(failed.Stderr, "Error from server (Forbidden)")
}
