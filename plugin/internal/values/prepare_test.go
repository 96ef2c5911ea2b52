package values

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"etcd-usher/plugin/internal/cli"
	"etcd-usher/plugin/internal/command"
	"etcd-usher/plugin/internal/commandtest"
	"etcd-usher/plugin/internal/site"
)

const sourceUsers = `{"owner":"west","users":{"shop":{"password":"one"}}}`

func secretWith(key, value string) commandtest.Reply {
	return commandtest.JSON(corev1.Secret{Data: map[string][]byte{key: []byte(value)}})
}

// preparing runs only the preparation, for the source "db" with a CA, users, a Secret for backups and a NetworkPolicy.
func preparing(env *command.Env) *command.Command {
	run := func(ctx context.Context, _ []string) error {
		found := newFacts()
		found.from, found.to = env.Kubectl.In("west", "prod"), env.Kubectl.In("east", "prod")
		copies := []secretCopy{{"db-ca", "db-b-ca", true}, {"db-users", "db-b-users", true}, {"s3", "s3", false}}
		return prepare(ctx, env.Session, &document{facts: found, copies: copies, sourcePolicy: "{}"})
	}
	return &command.Command{Name: "values", Groups: []command.Group{{Flags: []command.Flag{env.YesFlag("")}}}, Run: run}
}

func unprepared() *commandtest.Cluster {
	c := commandtest.New()
	c.On("get namespace", commandtest.Absent)
	c.On("get secret", commandtest.Absent)
	c.On("get cronjob", commandtest.Absent)
	c.On("get secret db-ca", secretWith("tls.key", "the key"))
	c.On("get secret db-users", secretWith(site.UsersKey, sourceUsers))
	return c
}

func TestPrepareCreatesWhatIsMissingAfterConsent(t *testing.T) {
	outcome := unprepared().Run(t, preparing, "")
	outcome.Expect(cli.Usage, "copy the Secret db-ca to db-b-ca in the namespace prod of context east")
	outcome.ExpectChanges()

	outcome = unprepared().Run(t, preparing, "--yes")
	outcome.Expect(cli.Success, "the source has no Secret s3")
	outcome.ExpectChanges("create -f -", "create -f -", "create -f -", "apply -f -")
	ca, policy := outcome.Called("create")[1], outcome.Called("apply")[0]
	const encodedKey = "dGhlIGtleQ=="
	if ca.Context != "east" || !strings.Contains(ca.Input, `"db-b-ca"`) || !strings.Contains(ca.Input, encodedKey) || policy.Context != "west" {
		t.Errorf("got %+v and %+v", ca, policy)
	}
	if outcome.Out != "" || strings.Contains(outcome.Err, encodedKey) {
		t.Errorf("it printed %q and %q", outcome.Out, outcome.Err)
	}
}

func TestPrepareCanBeRepeatedAfterTheInstall(t *testing.T) {
	c := unprepared()
	c.On("get namespace", commandtest.Forbidden)
	c.On("get secret db-b-ca", secretWith("tls.key", "the key"))
	c.On("get secret db-b-users", secretWith(site.UsersKey, strings.Replace(sourceUsers, "west", "east", 1)))
	c.On("get secret db-b-user-shop", secretWith(passwordKey, "one"))
	c.OnCall("get secret s3", func(call commandtest.Call) commandtest.Reply { return secretWith("key", call.Context) })
	outcome := c.Run(t, preparing, "--yes")
	outcome.Expect(cli.Success, "the target keeps its Secret s3")
	outcome.ExpectChanges("apply -f -")
}

func TestPrepareChangesNothingIfASecretIsInDoubt(t *testing.T) {
	for _, test := range []struct {
		read  string
		reply commandtest.Reply
		code  cli.Code
		want  string
	}{
		{"get secret db-b-ca", secretWith("tls.key", "another key"), cli.Refused, "delete secret db-b-ca"},
		{"get secret db-b-users", secretWith(site.UsersKey, strings.Replace(sourceUsers, "one", "two", 1)), cli.Refused, "delete secret db-b-users"},
		{"get secret db-b-user-shop", secretWith(passwordKey, "two"), cli.Refused, "delete secret db-b-user-shop"},
		{"get secret db-ca", commandtest.Absent, cli.Refused, "has lost its Secret db-ca"},
		{"get secret db-b-ca", commandtest.Forbidden, cli.Failed, "cannot read the Secret db-b-ca"},
		{"get namespace", commandtest.Unreachable, cli.Failed, "cannot read the namespace prod"},
	} {
		c := unprepared()
		c.On(test.read, test.reply)
		outcome := c.Run(t, preparing, "--yes")
		outcome.Expect(test.code, test.want)
		outcome.ExpectChanges()
	}
}

func TestAPreparedFileKeepsTheUsersCommentsAndHasNoCommand(t *testing.T) {
	const text = "# To do: before you install the target, copy it:\n#   kubectl of an earlier migration\n# Ours.\nresources: {limits: {memory: 4Gi}} # measured\n"
	withText := func(text string) *facts {
		return changed(withGenerator(newFacts(), "--ca-secret=db-ca"), func(f *facts) {
			f.prepares, f.userText = true, []byte(text)
			f.userValues, _ = parseTree(f.userText)
		})
	}
	expectAll(t, map[string]expectation{
		"comments": {source: withText(text), has: []string{"# Ours.\n", "4Gi}} # measured\n", "fullnameOverride: db-b\n"}, lacks: []string{"#   "}},
		"JSON":     {source: withText(`{"resources": {"limits": {"memory": "4Gi"}}}`), has: []string{"memory: 4Gi\n", "\njoin:\n"}},
	})
}

func TestAnInstalledTargetMustRunItsJob(t *testing.T) {
	if outcome := unprepared().Run(t, preparing, "--yes"); strings.Contains(outcome.Err, "create job") {
		t.Errorf("before the install, it printed %q", outcome.Err)
	}
	c := unprepared()
	c.On("get cronjob db-b-secrets", commandtest.Prints("{}"))
	c.Run(t, preparing, "--yes").Expect(cli.Success, "--context east -n prod create job db-b-secrets-", "--from=cronjob/db-b-secrets", "delete its pods")
}

func TestACopyKeepsOnlyTheLabelOfAGeneratedSecret(t *testing.T) {
	for manager, isKept := range map[string]bool{"etcd-usher": true, "Helm": false} {
		c := unprepared()
		c.On("get secret db-ca", commandtest.JSON(corev1.Secret{Labels: map[string]string{"app.kubernetes.io/managed-by": manager, "team": "shop"}}))
		copied := c.Run(t, preparing, "--yes").Called("create")[1].Input
		if strings.Contains(copied, manager) != isKept || strings.Contains(copied, "team") {
			t.Errorf("managed by %s: created %s", manager, copied)
		}
	}
}
