package names

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
)

// keep renews the names until the user stops it, which is a success, or until the process of --while exits.
func (n *names) keep(ctx context.Context, publisher *Publisher) error {
	if err := publisher.renewAndWarn(ctx, showAll()); IsConflict(err) {
		return n.conflictExit(err)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	n.Progress("")
	n.StopWithReader()
	n.Say("Keeping the names current until you stop this. It prints a line whenever they change.")
	n.AtExit(func(context.Context, cli.Outcome) {
		_, _ = fmt.Fprintln(n.Err(), "Stopped: the DNS names are no longer updated. To resume:", n.SameCommand())
	})
	for hasFailed := false; n.owner == "" || isRunning(ctx, n.owner); {
		err := publisher.renew(ctx, verbosity{changes: true, conflicts: true})
		switch {
		case ctx.Err() != nil:
		case IsConflict(err):
			return n.conflictExit(err)
		case err != nil && !hasFailed:
			n.Warnf("cannot update the DNS names; retrying. To see the cause, run: %s", n.sites.UsherCommand("names"))
		case err == nil && hasFailed:
			n.Say("The DNS names are current again.")
		}
		hasFailed = err != nil
		if cli.Pause(ctx, renewEvery) != nil {
			break
		}
	}
	return nil
}

// isRunning is true if the user has a process with this ID that has not exited.
func isRunning(ctx context.Context, pid string) bool {
	number, err := strconv.ParseInt(pid, 10, 32)
	if err != nil {
		return false
	}
	process, err := os.FindProcess(int(number))
	if err != nil {
		return false
	}
	err = process.Signal(syscall.Signal(0))
	_ = process.Release()
	if err != nil {
		return errors.Is(err, errors.ErrUnsupported) // Windows has no signals, and finds only a process that exists
	}
	// A zombie still accepts signals. Without ps, it counts as running until its parent collects it.
	state, err := kubectl.Process{Program: "ps", Args: []string{"-o", "stat=", "-p", pid}}.Output(ctx)
	return err != nil || !strings.HasPrefix(strings.TrimSpace(string(state)), "Z")
}
