package archives

import (
	"context"
	"encoding/json"
	"strings"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/site"
)

type listResult struct {
	OK   bool             `json:"ok"`
	Pods []agent.Extended `json:"pods"`
}

// podFields precede the agent's result in the row of a pod.
type podFields struct {
	Name  string  `json:"name"`
	Error *string `json:"error"`
}

func (a *archives) list(ctx context.Context, where site.Site, pods []string) error {
	var rows []agent.Extended
	var unknown []string
	for _, pod := range pods {
		reply, problem := a.listPod(ctx, where, pod)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		row := agent.Extended{Fields: podFields{Name: pod, Error: cli.Nullable(problem)}, Object: reply.Result}
		if problem != "" {
			a.Sayf("%s: unknown: %s", pod, problem)
			unknown, row.Object = append(unknown, pod), json.RawMessage(`{"archives":null}`)
		} else if hasReplacedData(reply) {
			a.Sayf("%s: to delete the data that restores replaced: %s --delete-replaced", pod, where.UsherCommand("archives", pod))
		}
		rows = append(rows, row)
	}
	a.SetResult(listResult{OK: len(unknown) == 0, Pods: rows})
	if len(unknown) > 0 {
		return cli.Failf("the archives of these pods are unknown: %s. %s Check the pods: %s",
			strings.Join(unknown, " "), outageAdvice, where.Kubectl.Printed("get", "pods", "-o", "wide"))
	}
	return nil
}

// listPod prints the agent's table, or returns why the archives are unknown.
func (a *archives) listPod(ctx context.Context, where site.Site, pod string) (reply agent.Reply, problem string) {
	a.Progressf("reading the archives of %s", pod)
	entered, ok := agent.Enter(ctx, a.Session, where, []string{pod}, agent.Responds)
	if !ok {
		return reply, "cannot run etcd-usher in this pod"
	}
	if entered.Lacks(ctx, "archives") {
		return reply, "its etcd-usher is too old to list archives"
	}
	reply, text := a.call(ctx, entered, listingLimit)
	if !reply.OK {
		return reply, "etcd-usher could not list the archives"
	}
	a.showText(pod, text)
	return reply, ""
}
