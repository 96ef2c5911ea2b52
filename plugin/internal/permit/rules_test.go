package permit

import (
	"slices"
	"testing"
)

func TestOnlyACompleteObjectIsAnAnswer(t *testing.T) {
	for output, want := range map[string]State{
		`{"permit":"archive=a1","config_map":"record"}`: Asks,
		`{"permit":null}`:                       AsksNothing,
		`{"permit":"archive=a1"`:                Unknown,
		`{"permit":7}`:                          Unknown,
		`{"message":"\"permit\":null"}`:         Unknown,
		`{"inner":{"permit":null}}`:             Unknown,
		`{"permit":"archive=a1","permit":null}`: Unknown,
		``:                                      Unknown,
	} {
		if got := parseQuestion([]byte(output)).State; got != want {
			t.Errorf("%s gives the state %d, want %d", output, got, want)
		}
	}
}

func TestIsValid(t *testing.T) {
	for _, test := range []struct {
		permit, configMap string
		want              bool
	}{
		{"archive=8e9e05c5", "etcd-usher", true},
		{"archive=a1,forget=c1", "etcd-usher", false},
		{"archive=a1\nforget=c1", "etcd-usher", false},
		{"archive=", "etcd-usher", false},
		{"archive=a1", "--all", false},
		{"archive=a1", "", false},
	} {
		if got := (Question{Permit: test.permit, ConfigMap: test.configMap}).IsValid(); got != test.want {
			t.Errorf("%+v gives %t", test, got)
		}
	}
}

func TestQuestionInLog(t *testing.T) {
	const (
		first  = `{"permit":"archive=a1","config_map":"record"}` + "\n"
		second = `{"permit":"drop=a1","config_map":"record"}` + "\n"
		prose  = "refused. Run: kubectl -n prod patch configmap record --type=merge -p 'data: {permit: start=a1}'\n"
	)
	for name, test := range map[string]struct{ log, permit string }{
		"the last question counts":    {first + second + "exiting\n", "drop=a1"},
		"the first release":           {"starting\n" + prose, "start=a1"},
		"its question is not current": {prose + "joining\n", ""},
		"no question":                 {`{"message":"joining"}` + "\n", ""},
	} {
		got := questionInLog([]byte(test.log))
		if got.Permit != test.permit || (got.State == Asks) != (test.permit != "") || got.IsValid() != (test.permit != "") {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestSplitPermits(t *testing.T) {
	for text, want := range map[string][]string{
		"":                                  nil,
		"archive=a1":                        {"archive=a1"},
		" archive = a1,,\tdrop=b1\r\nx=1\n": {"archive=a1", "drop=b1", "x=1"},
	} {
		if got := splitPermits(text); !slices.Equal(got, want) {
			t.Errorf("%q gives %q", text, got)
		}
	}
}
