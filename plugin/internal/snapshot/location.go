package snapshot

import (
	"context"
	"errors"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

func (s *snapshots) saveInLocation(ctx context.Context, location string) error {
	entered, err := agent.EnterSelected(ctx, &s.selection)
	if err != nil {
		return err
	}
	s.SetStatef("The snapshot may still be in progress. It appears in %s once it is complete.", location)
	s.Progressf("saving a snapshot to %s from %s", location, entered.Pod)
	reply := entered.CallForOutput(ctx, agent.Request{Command: "snapshot", Args: []string{location}})
	if !reply.OK {
		return entered.Failure(reply, "The snapshot may not have been saved.")
	}
	s.SetResult(reply.Result)
	return nil
}

// readLocation lists or verifies the snapshots of a location.
func (s *snapshots) readLocation(ctx context.Context, asked request) error {
	entered, err := agent.EnterSelected(ctx, &s.selection)
	if err != nil {
		return err
	}
	location := asked.place
	if location == "" {
		if location, err = scheduledLocation(ctx, entered.Site); err != nil {
			return err
		}
	}
	location = inPods(location)
	s.Progressf("reading %s from %s", location, entered.Pod)
	if err := s.requireCapabilities(ctx, entered, asked.action); err != nil {
		return err
	}
	input, err := s.options.Open(ctx, entered, location)
	if err != nil {
		return err
	}
	defer input.Close()
	args := []string{location, "--check"}
	if asked.action == list {
		args = []string{location, "--list"}
	}
	reply := entered.CallForOutput(ctx, agent.Request{Command: "snapshot", Args: append(args, input.Flags...), Input: input.Reader})
	if !reply.OK {
		return entered.Failure(reply, s.State())
	}
	s.SetResult(reply.Result)
	return nil
}

func scheduledLocation(ctx context.Context, where site.Site) (string, error) {
	set, err := where.StatefulSet(ctx)
	if err != nil && !errors.Is(err, kubectl.ErrNotFound) {
		return "", cli.Failf("cannot read the backup location of the StatefulSet %s; see kubectl's error above. %s",
			where.Set, cli.NothingChanged)
	}
	if err == nil {
		if location := site.AgentVariable(set, "USHER_SNAPSHOT_TO"); location != "" {
			return location, nil
		}
	}
	return "", cli.Usagef("%s has no backup location configured: specify one.", where.Set)
}

func (s *snapshots) requireCapabilities(ctx context.Context, entered agent.Agent, action string) error {
	switch {
	case action == list:
		return entered.Require(ctx, "--list", "snapshot list")
	case s.options.KeyFile != "" && entered.Lacks(ctx, "--decryption-key"):
		return entered.NeedsUpgrade("--decryption-key")
	case s.options.FromCluster != "" && entered.Lacks(ctx, "--from-cluster"):
		return entered.NeedsUpgrade("--from-cluster")
	}
	return nil
}
