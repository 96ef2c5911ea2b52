package agent

import (
	"context"
	"slices"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// FirstToPass is Enter for agents that may be in different sites. It tries only the container that each one names.
func FirstToPass(ctx context.Context, candidates []Agent, test Test) (Agent, bool) {
	return firstToSucceed(ctx, candidates, func(ctx context.Context, candidate Agent) (Agent, bool) {
		return candidate, test(ctx, candidate)
	})
}

// FirstOutput runs a query in the candidates, which are tried as in Enter. It returns the first output that is valid,
// and whose command has exited with 0. An agent that rejects the `optional` flags is asked again without them.
func FirstOutput(ctx context.Context, candidates []Agent, isValid func(output []byte) bool, words []string, optional ...string) ([]byte, bool) {
	return firstToSucceed(ctx, candidates, func(ctx context.Context, candidate Agent) ([]byte, bool) {
		output, err := candidate.Query(ctx, QueryLimit, slices.Concat(words, optional)...)
		if len(optional) > 0 && kubectl.ExitCode(err) == int(cli.Usage) {
			output, err = candidate.Query(ctx, QueryLimit, words...)
		}
		return output, err == nil && isValid(output)
	})
}
