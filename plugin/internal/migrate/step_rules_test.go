package migrate

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"etcd-usher/plugin/internal/agent"
	"etcd-usher/plugin/internal/cli"
)

const reportedRemoval = `{"step":"retire","number":2,"member":"0c1","reason":"move-leaving","message":"from the old side\nto the new side",` +
	`"voters":6,"healthy_voters":5,"fault_tolerance":1}` + "\n"

func TestAStepIsParsed(t *testing.T) {
	want := step{stepRemoveMember, 2, "0c1", "move-leaving", "from the source to the target", quorum{false, true, 6, 5, 1}}
	if got := parseSteps([]byte(reportedRemoval + reportedRemoval)); !slices.Equal(got, []step{want, want}) {
		t.Errorf("got %+v", got)
	}
}

func TestNoStepIsTakenFromTruncatedOutput(t *testing.T) {
	for length := range len(reportedRemoval) - 1 {
		if got := parseSteps([]byte(reportedRemoval[:length])); got != nil {
			t.Errorf("%d bytes: got %+v", length, got)
		}
	}
	if got := parseSteps([]byte(reportedRemoval + `{"step":`)); got != nil {
		t.Errorf("a plan without its end: got %+v", got)
	}
}

func TestOneInvalidStepInvalidatesTheAnswer(t *testing.T) {
	for _, change := range [][2]string{
		{`"number":2,`, ``}, {`"number":2`, `"number":null`}, {`"number":2`, `"number":-1`}, {`"number":2`, `"number":2.5`},
		{`"step":"retire",`, ``}, {`"retire"`, `"retire now"`}, {`"retire"`, `7`},
		{`"0c1"`, `"--other-side"`}, {`"0c1"`, `"etcd-0"`}, {`"0c1"`, `"0c1\n"`}, {`"reason":"move-leaving",`, ``},
	} {
		if got := parseSteps([]byte(reportedRemoval + strings.Replace(reportedRemoval, change[0], change[1], 1))); got != nil {
			t.Errorf("%q: got %+v", change, got)
		}
	}
}

func TestWhatAStepSaysAboutTheQuorum(t *testing.T) {
	for fields, want := range map[string]string{
		`,"voters":5,"healthy_voters":5,"fault_tolerance":2`:          "5 of 5 voters are healthy, 2 more may fail",
		`,"voters":4,"healthy_voters":3,"fault_tolerance":0`:          "3 of 4 voters are healthy, no more may fail",
		`,"voters":null,"healthy_voters":null,"fault_tolerance":null`: "the agent in db-0 cannot reach a quorum",
		`,"voters":3,"healthy_voters":3`:                              "",
		``:                                                            "",
	} {
		steps := parseSteps([]byte(`{"step":"wait","number":0,"member":null,"reason":"r"` + fields + `}`))
		if len(steps) != 1 || steps[0].quorum.text("db-0") != want || steps[0].member != noMember {
			t.Errorf("%s: got %+v", fields, steps)
		}
	}
}

func TestStepsOfTheFirstReleaseAreValidatedToo(t *testing.T) {
	older := agent.OlderStep{Step: "scale-source", Number: "2", Member: "-", Reason: "r", Text: "scale the old side"}
	want := step{action: stepScaleLosing, number: 2, member: noMember, reason: "r", text: "scale the source"}
	if got := fromOlderSteps([]agent.OlderStep{older}); !slices.Equal(got, []step{want}) {
		t.Errorf("got %+v", got)
	}
	older.Member = "--a"
	if got := fromOlderSteps([]agent.OlderStep{older}); got != nil {
		t.Errorf("got %+v", got)
	}
}

func TestTheStateAfterAnInterruption(t *testing.T) {
	for _, test := range []struct {
		during   step
		isDryRun bool
		want     string
	}{
		{step{action: stepScaleLosing}, true, "Nothing was changed."},
		{step{action: stepPrepare}, false, "No member was added or removed. To start again: AGAIN"},
		{step{action: stepWait, text: "it joins. Next: wait"}, false, "The migration is paused at: it joins. To resume: AGAIN"},
		{step{action: stepWait, text: "it joins", quorum: quorum{isLost: true}}, false,
			"The migration is paused at: it joins (the agent in db-0 cannot reach a quorum). To resume: AGAIN"},
	} {
		if got := test.during.state(test.isDryRun, "db-0", "AGAIN"); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestWhenAFailedStepEndsTheMigration(t *testing.T) {
	for name, test := range map[string]struct {
		exitCodes []int
		isFinal   bool
	}{
		"rejected flags":           {[]int{2}, true},
		"two refusals":             {[]int{3, 3}, false},
		"three refusals":           {[]int{3, 3, 3}, true},
		"refusals that are spread": {[]int{3, 3, 1, 3, 3}, false},
		"failures and timeouts":    {[]int{1, 4, -1, 1}, false},
	} {
		refusals, isFinal := 0, false
		for _, code := range test.exitCodes {
			refusals, isFinal = afterAttempt(refusals, code)
		}
		if isFinal != test.isFinal {
			t.Errorf("%s: final is %v", name, isFinal)
		}
	}
}

func TestTheResult(t *testing.T) {
	const nothing = `"snapshot":null,"steps":[]}`
	waiting := step{action: stepWait, member: noMember, reason: "r", text: "t", quorum: quorum{isLost: true}}
	for _, test := range []struct {
		history history
		outcome cli.Outcome
		want    string // after "dry_run"
	}{
		{history{status: paused}, cli.Outcome{}, `"status":"paused","message":null,"resume":"AGAIN --clients=moved",` + nothing},
		{history{refusal: "no"}, cli.Outcome{Code: cli.Refused}, `"status":"refused","message":"no","resume":null,` + nothing},
		{history{}, cli.Outcome{Code: cli.Usage, Message: "a\nb"}, `"status":"failed","message":"a b","resume":null,` + nothing},
		{history{}, cli.Outcome{Code: cli.Interrupted, Message: "a"}, `"status":"interrupted","message":"a","resume":"AGAIN",` + nothing},
		{history{status: complete, snapshot: "a.db", steps: []step{waiting}}, cli.Outcome{},
			`"status":"complete","message":null,"resume":null,"snapshot":"a.db","steps":[{"step":"wait","number":0,"member":null,` +
				`"reason":"r","message":"t","voters":null,"healthy_voters":null,"fault_tolerance":null}]}`},
	} {
		want := `{"ok":false,"dry_run":false,` + test.want
		if test.outcome.Code == cli.Success {
			want = `{"ok":true,"dry_run":false,` + test.want
		}
		if got, err := json.Marshal(test.history.result(test.outcome, false, "AGAIN")); err != nil || string(got) != want {
			t.Errorf("got %s (error: %v)\nwant %s", got, err, want)
		}
	}
}

func TestARepeatedStepIsRecordedOnce(t *testing.T) {
	var past history
	first, reworded, other := step{reason: "a", text: "x"}, step{reason: "a", text: "y"}, step{reason: "b", text: "y"}
	for _, each := range []step{first, first, reworded, other, other, first} {
		past.record(each)
	}
	if !slices.Equal(past.steps, []step{first, reworded, other, first}) {
		t.Errorf("got %+v", past.steps)
	}
}
