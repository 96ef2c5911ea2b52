// Package commandtest runs a command in a unit test, with a fake kubectl and in simulated time.
package commandtest

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"sync"

	"etcd-usher/plugin/internal/kubectl"
)

// Reply is the outcome of one call of kubectl.
type Reply struct {
	Out, Err string
	Code     int
	// Blocks keeps kubectl running until it is killed, as `kubectl exec` does if the pod's node has failed.
	Blocks bool
	// Interrupts is Ctrl-C during the call. The rest of the reply applies only to a call that survives that.
	Interrupts bool
}

// Common replies.
var (
	Absent      = Reply{} // to `get --ignore-not-found`
	Unreachable = Reply{Err: "Unable to connect to the server: connection refused\n", Code: 1}
	Forbidden   = Reply{Err: "Error from server (Forbidden): the user lacks this permission\n", Code: 1}
)

// Prints is a success with this standard output.
func Prints(text string) Reply { return Reply{Out: text} }

// JSON is a success that prints this object.
func JSON(object any) Reply {
	data, err := json.Marshal(object)
	if err != nil {
		panic(err)
	}
	return Reply{Out: string(data)}
}

// Call is one call of kubectl.
type Call struct {
	Context string
	Line    string // the verb and its arguments, separated by spaces
	Input   string
}

// Has is true if the line has these consecutive, whole words.
func (c Call) Has(words string) bool { return strings.Contains(" "+c.Line+" ", " "+words+" ") }

func (c Call) isRead() bool {
	verb, _, _ := strings.Cut(c.Line, " ")
	return slices.Contains([]string{"auth", "config", "exec", "get", "logs", "rollout", "wait"}, verb)
}

type rule struct {
	words string
	reply func(Call) Reply
}

// Cluster is kubectl. It answers from rules, and records the calls. A change succeeds without a rule, and has no
// effect. A read or an `exec` without a rule fails the test.
type Cluster struct {
	Input string // the command's standard input

	mutex      sync.Mutex
	rules      []rule
	calls      []Call
	unexpected []string
	interrupt  context.CancelFunc
}

// On answers the calls that have these words with the replies in turn. The last reply repeats. A rule takes precedence
// over the earlier ones.
func (c *Cluster) On(words string, replies ...Reply) {
	c.OnCall(words, func(Call) Reply {
		next := replies[0]
		if len(replies) > 1 {
			replies = replies[1:]
		}
		return next
	})
}

// OnCall is On with a function. No two such functions run at once.
func (c *Cluster) OnCall(words string, reply func(Call) Reply) {
	c.rules = append(c.rules, rule{words, reply})
}

// After adds the rules of `change` when the first call with these words is made. The call itself gets its usual reply.
func (c *Cluster) After(words string, change func()) {
	earlier, once := slices.Clone(c.rules), sync.OnceFunc(change)
	c.OnCall(words, func(call Call) Reply {
		once()
		return c.replyOf(earlier, call)
	})
}

func (c *Cluster) replyOf(rules []rule, call Call) Reply {
	for _, each := range slices.Backward(rules) {
		if call.Has(each.words) {
			return each.reply(call)
		}
	}
	if call.isRead() {
		c.unexpected = append(c.unexpected, call.Line)
		return Unreachable
	}
	return Reply{}
}

func (c *Cluster) serve(call Call) Reply {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.calls = append(c.calls, call)
	return c.replyOf(c.rules, call)
}

func callOf(process kubectl.Process) (call Call, err error) {
	args := process.Args
	for len(args) > 1 && (args[0] == "--context" || args[0] == "--namespace") {
		if args[0] == "--context" {
			call.Context = args[1]
		}
		args = args[2:]
	}
	call.Line = strings.Join(args, " ")
	if process.Stdin != nil {
		var input []byte
		input, err = io.ReadAll(process.Stdin)
		call.Input = string(input)
	}
	return call, err
}

// kubectl is the kubectl.Client.Fake.
func (c *Cluster) kubectl(ctx context.Context, process kubectl.Process) error {
	call, err := callOf(process)
	if err != nil {
		return err
	}
	var reply Reply
	if ctx.Err() == nil {
		reply = c.serve(call)
	}
	if reply.Interrupts {
		c.interrupt()
	}
	if reply.Blocks {
		<-ctx.Done()
	}
	if ctx.Err() != nil {
		return &kubectl.Error{Program: "kubectl", ExitCode: -1, Cause: ctx.Err()}
	}
	return reply.writeTo(process)
}

func (r Reply) writeTo(process kubectl.Process) error {
	for _, stream := range []struct {
		to   io.Writer
		text string
	}{{process.Stderr, r.Err}, {process.Stdout, r.Out}} {
		if stream.to == nil {
			continue
		}
		if _, err := io.WriteString(stream.to, stream.text); err != nil {
			return err
		}
	}
	if r.Code != 0 {
		return &kubectl.Error{Program: "kubectl", ExitCode: r.Code, Stderr: strings.TrimSpace(r.Err)}
	}
	return nil
}
