package archives

import (
	"testing"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

const anyDeletion = "etcd-usher archives --for-plugin --delete-replaced"

var (
	oneArchive  = fake.Prints("a table\n" + `{"ok":true,"archives":[{"name":"a"}],"replaced_bytes":1}`)
	twoArchives = fake.Prints("a table\n" + `{"ok":true,"archives":[{"name":"a"},{"name":"b"}],"replaced_bytes":2}`)
	refusal     = fake.Reply{Out: `{"ok":false,"reason":"not-a-voter","archives":[{"name":"a"}]}`, Code: 3}
)

// newCluster answers the dry runs with these replies in turn.
func newCluster(plans ...fake.Reply) *fake.Cluster {
	c := fake.New()
	c.On(anyDeletion, fake.Prints(`{"ok":true,"archives":[{"name":"a"}]}`))
	c.On(anyDeletion+" --dry-run", plans...)
	return c
}

func deletionsOf(done fake.Outcome) int {
	return len(done.Called(anyDeletion)) - len(done.Called("--dry-run"))
}

func TestOnlyTheNamedPodDeletes(t *testing.T) {
	done := newCluster(oneArchive).Run(t, Command, "etcd-1 --delete-replaced --yes -o json")
	done.Expect(cli.Success, "etcd-1: a table")
	done.ExpectResult(`{"name":"etcd-1","ok":true,"archives":[{"name":"a"}]}`)
	if deletionsOf(done) != 1 || len(done.Called("etcd-1")) != len(done.Called("exec")) {
		t.Errorf("the calls are %v", done.Calls)
	}
}

func TestNoOtherPodDeletesForOneThatDoesNotRespond(t *testing.T) {
	c := newCluster(oneArchive)
	c.On("etcd-1", fake.Unreachable)
	done := c.Run(t, Command, "etcd-1 --delete-replaced --yes")
	done.Expect(cli.Failed, "cannot run etcd-usher")
	done.ExpectCalls(anyDeletion, 0)
}

func TestOnlyWhatTheUserHasConfirmedIsDeleted(t *testing.T) {
	for name, test := range map[string]struct {
		line  string
		plans []fake.Reply
		code  cli.Code
	}{
		"no consent":             {"etcd-1", []fake.Reply{oneArchive}, cli.Usage},
		"a dry run":              {"etcd-1 --yes --dry-run", []fake.Reply{oneArchive}, cli.Success},
		"no pod":                 {"--yes", []fake.Reply{oneArchive}, cli.Usage},
		"two deletions":          {"etcd-1 --yes --delete=a", []fake.Reply{oneArchive}, cli.Usage},
		"no archive":             {"etcd-1 --yes", []fake.Reply{fake.Prints(`{"ok":true,"archives":[]}`)}, cli.Success},
		"no list":                {"etcd-1 --yes", []fake.Reply{fake.Prints(`{"ok":true}`)}, cli.Failed},
		"a refusal":              {"etcd-1 --yes", []fake.Reply{refusal}, cli.Refused},
		"a later refusal":        {"etcd-1 --yes", []fake.Reply{oneArchive, refusal}, cli.Refused},
		"a later lost result":    {"etcd-1 --yes", []fake.Reply{oneArchive, {}}, cli.Failed},
		"a later second archive": {"etcd-1 --yes", []fake.Reply{oneArchive, twoArchives}, cli.Refused},
	} {
		t.Run(name, func(t *testing.T) {
			done := newCluster(test.plans...).Run(t, Command, test.line+" --delete-replaced")
			done.Expect(test.code)
			if deletionsOf(done) != 0 {
				t.Errorf("the calls are %v", done.Calls)
			}
		})
	}
}

func TestAnInterruptedDeletionSaysHowToSeeTheRest(t *testing.T) {
	c := fake.New()
	c.On(anyDeletion, oneArchive, oneArchive, fake.Reply{Interrupts: true})
	c.Run(t, Command, "etcd-1 --delete-replaced --yes").Expect(cli.Interrupted, "To see the rest: kubectl usher archives etcd-1")
}

func TestTheArchivesOfAPodThatGivesNoListAreUnknown(t *testing.T) {
	c := fake.New()
	c.On("etcd-usher archives", oneArchive)
	c.On("etcd-1 -c usher -- etcd-usher archives", fake.Prints("a table\n"))
	c.On("etcd-2 -c usher -- etcd-usher version --output=json", fake.Capabilities())
	done := c.Run(t, Command, "-o json")
	done.Expect(cli.Failed, "unknown: etcd-1 etcd-2.", "kubectl usher archives etcd-0 --context west --delete-replaced")
	done.ExpectResult(`{"ok":false,"pods":[{"name":"etcd-0","error":null,"ok":true,"archives":[{"name":"a"}],"replaced_bytes":1},` +
		`{"name":"etcd-1","error":"etcd-usher could not list the archives","archives":null},` +
		`{"name":"etcd-2","error":"its etcd-usher is too old to list archives","archives":null}]}`)
}
