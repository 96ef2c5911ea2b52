package agent

import (
	"context"
	"sync"
	"time"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/kubectl"
	"etcd-usher/plugin/internal/site"
)

const (
	// headStart is how long the pods are tried in order. After it, all remaining ones are tried at once.
	headStart = time.Second
	// diagnosisLimit is the time for the call that shows the user why no pod responds.
	diagnosisLimit = 5 * time.Second
)

// Test tells whether an agent is suitable. It must print nothing, and return when its context ends.
type Test func(ctx context.Context, candidate Agent) bool

// Succeeds is the Test that this command of the agent exits with 0.
func Succeeds(words ...string) Test {
	return func(ctx context.Context, candidate Agent) bool {
		_, err := candidate.Query(ctx, QueryLimit, words...)
		return err == nil
	}
}

// Responds is the Test that the agent runs at all.
func Responds(ctx context.Context, candidate Agent) bool { return Succeeds("version")(ctx, candidate) }

// Has is the Test that the agent has a command or flag. During an upgrade, only some agents may have it.
func Has(capability string) Test {
	return func(ctx context.Context, candidate Agent) bool {
		return candidate.Supports(ctx, capability) == Supported
	}
}

// Enter returns the agent of the first of these pods that passes the test, in the sidecar or else in the init
// container. It reports false if all have failed, or after QueryLimit. It prints nothing.
func Enter(ctx context.Context, session *cli.Session, where site.Site, pods []string, test Test) (Agent, bool) {
	return firstToSucceed(ctx, pods, func(ctx context.Context, pod string) (Agent, bool) {
		for _, container := range []string{site.SidecarContainer, site.InitContainer} {
			candidate := Agent{Session: session, Site: where, Pod: pod, Container: container}
			if test(ctx, candidate) {
				return candidate, true
			}
		}
		return Agent{}, false
	})
}

// EnterAny returns an agent of the target that responds, or an error that says what to check.
func EnterAny(ctx context.Context, session *cli.Session, target site.Target) (Agent, error) {
	session.Progressf("connecting to a pod of %s", target.Set)
	if entered, ok := Enter(ctx, session, target.Site, target.AgentPods, Responds); ok {
		return entered, nil
	}
	if len(target.AgentPods) > 0 {
		// The attempts have hidden their errors. This one shows kubectl's, such as a missing permission for pods/exec.
		ctx, cancel := context.WithTimeout(ctx, diagnosisLimit)
		defer cancel()
		first := Agent{Site: target.Site, Pod: target.AgentPods[0], Container: site.SidecarContainer}
		_ = first.Exec(ctx, kubectl.Process{Stderr: target.Kubectl.Errors}, "version")
	}
	return Agent{}, cli.Failf("%s", cli.Sentences("cannot run etcd-usher in any pod of "+target.Set+".",
		target.OutageAdvice, "Check the pods:", target.Kubectl.Printed("get", "pods", "-o", "wide")))
}

// EnterSelected finds the selected StatefulSet, and enters any of its pods.
func EnterSelected(ctx context.Context, selection *site.Selection) (Agent, error) {
	target, err := selection.Find(ctx)
	if err != nil {
		return Agent{}, err
	}
	return EnterAny(ctx, selection.Env.Session, target)
}

// firstToSucceed returns only when all its attempts have ended, so that no kubectl outlives the plugin.
func firstToSucceed[Pod, Result any](ctx context.Context, pods []Pod, attempt func(context.Context, Pod) (Result, bool)) (Result, bool) {
	var nothing Result
	var attempts sync.WaitGroup
	defer attempts.Wait()
	ctx, cancel := context.WithTimeout(ctx, QueryLimit)
	defer cancel()

	successes, failures := make(chan Result, len(pods)), make(chan struct{}, len(pods))
	headStartEnds := time.After(headStart)
	for started, failed, isInOrder := 0, 0, true; failed < len(pods); {
		for ; started < len(pods) && (started == failed || !isInOrder); started++ {
			pod := pods[started]
			attempts.Go(func() {
				if found, ok := attempt(ctx, pod); ok {
					successes <- found
				} else {
					failures <- struct{}{}
				}
			})
		}
		select {
		case found := <-successes:
			return found, true
		case <-failures:
			failed++
		case <-headStartEnds:
			isInOrder = false
		case <-ctx.Done():
			return nothing, false
		}
	}
	return nothing, false
}
