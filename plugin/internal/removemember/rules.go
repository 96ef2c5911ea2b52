package removemember

import (
	"slices"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

func checkOperands(members []string) error {
	if len(members) == 0 {
		return cli.Usagef("remove-member needs the name or the ID of a member.")
	}
	for _, member := range members {
		if member == "" || strings.HasPrefix(member, "-") {
			return cli.Usagef("\"%s\" is not the name or the ID of a member.", member)
		}
	}
	return nil
}

// plannedIDs reports false unless the result has a list whose items are all safe as arguments of the agent.
func plannedIDs(plan agent.Reply) ([]string, bool) {
	var fields struct {
		Members []string `json:"members"`
	}
	isInvalid := func(id string) bool { return !agent.IsWord(id) || strings.HasPrefix(id, "-") }
	if plan.Decode(&fields) != nil || fields.Members == nil || slices.ContainsFunc(fields.Members, isInvalid) {
		return nil, false
	}
	return fields.Members, true
}

// wasTerminated is true if the time limit has killed kubectl, or if SIGTERM has ended the agent.
func wasTerminated(reply agent.Reply) bool {
	const bySIGTERM = 128 + 15
	return reply.ExitCode < 0 || reply.ExitCode == bySIGTERM
}
