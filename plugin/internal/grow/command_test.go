package grow

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcd-usher/plugin/internal/cli"
	fake "etcd-usher/plugin/internal/commandtest"
)

// The changes, in their order.
const (
	expand        = `patch pvc data-etcd-0 data-etcd-1 data-etcd-2 -p {"spec":{"resources":{"requests":{"storage":"16Gi"}}}}`
	rehearsal     = "create --dry-run=server -f -"
	recreate      = "replace --force --cascade=orphan --timeout=2m -f -"
	restoreOwners = `patch statefulset etcd --request-timeout=1m --type=merge -p {"metadata":{"managedFields":[{"manager":"helm"}]}}`
)

func setReply(changes ...func(*appsv1.StatefulSet)) fake.Reply {
	set := newSet()
	set.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "helm"}}
	for _, change := range changes {
		change(set)
	}
	return fake.JSON(set)
}

func newCluster() *fake.Cluster {
	c := fake.New()
	c.On("get statefulset etcd", setReply())
	c.On("get pvc", fake.JSON(claimWith("8Gi")), fake.Unreachable, fake.JSON(claimWith("16Gi")))
	c.On("auth can-i", fake.Reply{})
	c.On(rehearsal, fake.Reply{Err: "Error from server (AlreadyExists): error when creating\n", Code: 1})
	return c
}

func TestTheClaimsGrowBeforeTheTemplate(t *testing.T) {
	done := newCluster().Run(t, Command, "16Gi --yes")
	done.Expect(cli.Success, "The volumes have at least 16Gi")
	done.ExpectChanges(expand, recreate, restoreOwners)
}

func TestNoClaimGrowsWithoutConsentAndARehearsal(t *testing.T) {
	c := newCluster()
	done := c.Run(t, Command, "16Gi")
	done.Expect(cli.Usage, "add --yes")
	done.ExpectChanges()

	c.On("--dry-run=server", fake.Forbidden)
	done = c.Run(t, Command, "16Gi --yes")
	done.Expect(cli.Refused, "Kubernetes refuses that change", cli.NothingChanged)
	done.ExpectChanges()

	c.On("get pvc data-etcd-1", fake.JSON(corev1.PersistentVolumeClaim{Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimPending}}))
	c.Run(t, Command, "16Gi --yes").Expect(cli.Refused, "the claim data-etcd-1 has no volume yet")
}

func TestTheStatefulSetIsRecreatedOnlyAfterAllChecks(t *testing.T) {
	const reread = "--show-managed-fields"
	grown := setReply(func(set *appsv1.StatefulSet) {
		set.Spec.VolumeClaimTemplates[0].Spec.Resources.Requests = storage("16Gi")
	})
	renamed := setReply(func(set *appsv1.StatefulSet) { set.Spec.VolumeClaimTemplates[0].Name = "other" })
	for name, test := range map[string]struct {
		words   string
		replies []fake.Reply
		code    cli.Code
		text    string
	}{
		"it has the size":         {"get statefulset", []fake.Reply{grown}, cli.Success, "have at least 16Gi"},
		"the expansion fails":     {expand, []fake.Reply{{}, fake.Unreachable}, cli.Failed, "cannot change all claims"},
		"the last claim is small": {"get pvc data-etcd-2", []fake.Reply{fake.JSON(claimWith("8Gi"))}, cli.TimedOut, "data-etcd-2 has not grown"},
		"a claim is unread":       {"get pvc data-etcd-1", []fake.Reply{fake.Unreachable}, cli.TimedOut, "data-etcd-1 has not grown"},
		"it may not be patched":   {"auth can-i patch", []fake.Reply{{Code: 1}}, cli.Refused, "may not patch"},
		"it may not be created":   {"auth can-i", []fake.Reply{{Code: 1}}, cli.Refused, "keeps its template"},
		"it is unread":            {reread, []fake.Reply{fake.Unreachable}, cli.Failed, "cannot read the StatefulSet"},
		"it is gone":              {reread, []fake.Reply{fake.Absent}, cli.Failed, "cannot read the StatefulSet"},
		"its template is gone":    {reread, []fake.Reply{renamed}, cli.Failed, "no longer has the volume claim template"},
		"a policy denies it":      {rehearsal, []fake.Reply{fake.Forbidden}, cli.Refused, "keeps its template: Error from server (Forbidden)"},
		"admission is unknown":    {rehearsal, []fake.Reply{fake.Unreachable}, cli.Refused, "keeps its template"},
		"an interruption":         {reread, []fake.Reply{{Interrupts: true}}, cli.Interrupted, "To resume: kubectl usher grow 16Gi --yes"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster()
			c.On(test.words, test.replies...)
			done := c.Run(t, Command, "16Gi --yes")
			done.Expect(test.code, test.text)
			done.ExpectChanges(expand)
		})
	}
}

func TestAnInterruptionDoesNotStopTheRecreation(t *testing.T) {
	c := newCluster()
	c.On(recreate, fake.Reply{Interrupts: true})
	done := c.Run(t, Command, "16Gi --yes")
	done.Expect(cli.Interrupted, "If the StatefulSet is missing")
	done.ExpectChanges(expand, recreate, restoreOwners)
}

func TestAFailedRecreationLeavesTheManifest(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	c := newCluster()
	c.On(recreate, fake.Unreachable)
	done := c.Run(t, Command, "16Gi --yes")
	files, err := filepath.Glob(filepath.Join(os.TempDir(), "etcd-statefulset-*.json"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the saved files are %q (%v)", files, err)
	}
	done.Expect(cli.Failed, "create -f "+files[0])
	if saved, err := os.ReadFile(files[0]); err != nil || !strings.Contains(string(saved), `"storage":"16Gi"`) {
		t.Errorf("the file has %s (%v)", saved, err)
	}
}

func TestAFailedRecreationSaysWhatIsLeft(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for _, test := range []struct {
		words string
		reply fake.Reply
		code  cli.Code
		text  string
	}{
		{recreate, fake.Unreachable, cli.Failed, "upgrade the release with the new size at once"},
		{restoreOwners, fake.Unreachable, cli.Failed, "Helm 4 no longer owns the fields"},
		{restoreOwners, fake.Reply{Interrupts: true, Code: 1}, cli.Interrupted, "Helm 4 no longer owns the fields"},
	} {
		c := newCluster()
		c.On(test.words, test.reply)
		c.Run(t, Command, "16Gi --yes").Expect(test.code, test.text)
	}
}
