package cli

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

type user struct {
	*Session
	out, err strings.Builder
}

func newUser(input io.Reader) *user {
	u := &user{}
	u.Session = NewSession(Streams{In: input, Out: &u.out, Err: &u.err})
	return u
}

func TestTheJSONResultIsTheOnlyOutput(t *testing.T) {
	for name, test := range map[string]struct {
		result any
		err    error
		code   Code
		want   string
	}{
		"no result":     {want: `{"ok":true,"message":null}`},
		"a refusal":     {err: Refusef(`a "b" <c>`), code: Refused, want: `{"ok":false,"message":"a \"b\" <c>"}`},
		"a plain error": {err: errors.New("broken"), code: Failed, want: `{"ok":false,"message":"broken"}`},
		"the agent's":   {result: json.RawMessage("{\n \"ok\": false}"), err: Exitf(TimedOut, "late"), code: TimedOut, want: `{"ok":false}`},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUser(nil)
			u.JSON = true
			code := u.Run(func(context.Context) error {
				u.Say("text")
				u.SetResult(test.result)
				return test.err
			})
			if code != test.code || u.out.String() != test.want+"\n" || !strings.HasPrefix(u.err.String(), "text\n") {
				t.Errorf("exit code %d, output %q, errors %q", code, u.out.String(), u.err.String())
			}
		})
	}
}

func TestAResultThatCannotBePrintedIsAFailure(t *testing.T) {
	u := newUser(nil)
	u.JSON = true
	u.SetResult(json.RawMessage(`{"ok":true`))
	if code := u.Run(func(context.Context) error { return nil }); code != Failed || u.out.Len() > 0 {
		t.Errorf("exit code %d, output %q", code, u.out.String())
	}
}

func TestASignalPrintsTheStateAndThenCleansUp(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(*Session)
		want    Code
	}{
		"by default":      {func(*Session) {}, 128 + Code(syscall.SIGTERM)},
		"with JSON":       {func(s *Session) { s.JSON = true }, Interrupted},
		"as an interrupt": {(*Session).TreatTerminationAsInterrupt, Interrupted},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUser(nil)
			test.prepare(u.Session)
			code := u.Run(func(ctx context.Context) error {
				u.SetStatef("etcd is scaled to 0.")
				u.AtExit(func(ctx context.Context, outcome Outcome) { u.Warnf("second: %d, %v", outcome.Code, ctx.Err()) })
				u.AtExit(func(context.Context, Outcome) { u.Warnf("first") })
				terminateSelf(t)
				return errors.Join(Failf("kubectl was killed"), Pause(ctx, time.Minute))
			})
			lines := strings.Split(u.err.String(), "\n")
			if code != test.want || lines[0] != "kubectl usher: interrupted. etcd is scaled to 0." ||
				lines[1] != "kubectl usher: first" || !strings.HasSuffix(lines[2], ", <nil>") {
				t.Errorf("exit code %d, errors %q", code, lines)
			}
		})
	}
}

func terminateSelf(t *testing.T) {
	self, err := os.FindProcess(os.Getpid())
	if err == nil {
		err = self.Signal(syscall.SIGTERM)
	}
	if err != nil {
		t.Fatal(err)
	}
}

type brokenPipe struct{}

func (brokenPipe) Write([]byte) (int, error) { return 0, syscall.EPIPE }

func TestABrokenPipeEndsTheCommandAfterItsCleanup(t *testing.T) {
	var errorText strings.Builder
	session, hasCleanedUp := NewSession(Streams{Out: brokenPipe{}, Err: &errorText}), false
	session.AtExit(func(ctx context.Context, _ Outcome) { hasCleanedUp = ctx.Err() == nil })
	code := session.Run(func(ctx context.Context) error {
		session.Say("text")
		return ctx.Err()
	})
	if code != 141 || !hasCleanedUp || errorText.Len() > 0 {
		t.Errorf("exit code %d, cleanup %v, errors %q", code, hasCleanedUp, errorText.String())
	}
}

func TestABrokenPipeAfterAChange(t *testing.T) {
	for _, test := range []struct {
		stopsWithReader bool
		code            Code
		errorText       string
	}{{false, Success, ""}, {true, 141, "the reader of the output has exited. To resume: again"}} {
		var errorText strings.Builder
		session := NewSession(Streams{Out: brokenPipe{}, Err: &errorText})
		if test.stopsWithReader {
			session.StopWithReader()
		}
		code := session.Run(func(ctx context.Context) error {
			session.SetStatef("To resume: again")
			session.Say("text")
			return ctx.Err()
		})
		if code != test.code || !strings.Contains(errorText.String(), test.errorText) {
			t.Errorf("StopWithReader is %v: exit code %d, errors %q", test.stopsWithReader, code, errorText.String())
		}
	}
}

func TestConsentNeedsATerminalOrYes(t *testing.T) {
	u := newUser(strings.NewReader("y\n"))
	if err := u.Confirm(t.Context(), "Delete?"); CodeOf(err) != Usage {
		t.Errorf("an answer from a pipe gives %v", err)
	}
	u.Yes = true
	if err := u.Confirm(t.Context(), "Delete?"); err != nil {
		t.Errorf("--yes gives %v", err)
	}
}

func TestEachQuestionReadsOneLine(t *testing.T) {
	u := newUser(strings.NewReader("y\n\nyep\n YES\r\nno\nY"))
	for i, want := range []bool{true, false, false, true, false, true, false} {
		if got := u.AskYesNo(t.Context(), "Go on?"); got != want {
			t.Errorf("answer %d is %v", i, got)
		}
	}
}

func TestAnInterruptedQuestionIsNoConsent(t *testing.T) {
	silent, writer := io.Pipe()
	defer writer.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if newUser(silent).AskYesNo(ctx, "Go on?") {
		t.Error("the answer is yes")
	}
}

func TestProgressKeepsItsRhythmAndStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newUser(nil)
		for _, step := range []struct {
			activity string
			lasts    time.Duration
		}{{"short", 3 * time.Second}, {"long\nwait", 6 * time.Second}, {"", time.Hour}} {
			u.Progress(step.activity)
			time.Sleep(step.lasts)
		}
		if got := u.err.String(); got != "  long wait (1s)\n  long wait (5s)\n" {
			t.Errorf("got %q", got)
		}
		u.Progress("waiting")
		time.Sleep(reminderEvery + time.Second)
		u.Progress("")
		if count := strings.Count(u.err.String(), "Ctrl-C"); count != 1 {
			t.Errorf("%d reminders", count)
		}
	})
}
