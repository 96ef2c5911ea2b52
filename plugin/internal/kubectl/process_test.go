package kubectl

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func shell(script string) Process { return Process{Program: "sh", Args: []string{"-c", script}} }

func TestAFailureHasTheExitCodeAndTheText(t *testing.T) {
	var shown strings.Builder
	process := shell("echo partial; echo forbidden >&2; exit 3")
	process.Stderr = &shown
	output, err := process.Output(t.Context())
	if ExitCode(err) != 3 || err.Error() != "sh failed: forbidden" || string(output) != "partial\n" || shown.String() != "forbidden\n" {
		t.Errorf("output %q, shown %q, error %v", output, shown.String(), err)
	}
}

func TestAMissingProgramIsNamed(t *testing.T) {
	var shown strings.Builder
	err := Process{Program: "no-such-kubectl", Stderr: &shown}.Run(t.Context())
	if ExitCode(err) != -1 || !strings.Contains(shown.String(), "not found") {
		t.Errorf("shown %q, error %v", shown.String(), err)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

func TestCancellingDoesNotWaitForAChildThatHoldsThePipes(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	process := shell("(while echo running; do sleep 0.1; done) & wait") // the child ends when its pipe is closed
	process.Stdout = writerFunc(func(data []byte) (int, error) {
		cancel()
		return len(data), nil
	})
	if err := process.Run(ctx); !errors.Is(err, context.Canceled) || ExitCode(err) != -1 {
		t.Errorf("error %v", err)
	}
}

func TestOutputOverTheLimitStopsTheProgram(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := Process{Program: "yes", Stdout: &Buffer{Limit: 1 << 20}}.Run(ctx)
	if err == nil || !strings.Contains(err.Error(), "larger than 1 MiB") {
		t.Errorf("error %v", err)
	}
}
