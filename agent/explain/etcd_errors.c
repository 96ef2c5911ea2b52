#include "etcd_errors.h"

#include <stdio.h>
#include <string.h>

#include "usher/util/message.h"

enum { TEXTS_MAX = 2 };

/* A line of a log often has a timeout beside its cause, so the general errors come last. `cause` and `agent` are
 * headlines, and must fit HEADLINE_BYTES. */
static const struct etcd_error {
    const char *texts[TEXTS_MAX]; /* as etcd 3.4 to 3.7 write them */
    const char *cause, *agent, *next;
} errors[] = {
    {.texts = {"database space exceeded"},
     .cause = "the database has reached its quota, usually because its history is not compacted",
     .agent = "defragments and clears the alarm only if usher.defragAt is set. By default, it never compacts",
     .next = "compact, defragment, and clear the alarm (docs/maintenance.md#database-space-exceeded-nospace-alarm)"},
    {.texts = {"no space left on device"},
     .cause = "the member's volume is full, and etcd exits when it cannot write",
     .agent = "warns before the volume is full, and says what takes the space",
     .next = "grow the volumes, and delete no file of etcd (docs/storage.md#grow-the-volumes)"},
    {.texts = {"OOMKilled"},
     .cause = "a container has reached its memory limit, so the kernel has killed it",
     .agent = "keeps the member and its data. The kubelet starts the container again",
     .next = "raise resources.limits.memory (docs/sizing.md), or usher.resources.limits.memory for the container "
             "usher, and upgrade. If the rollout waits for a pod that keeps failing, delete that pod. A new pod loses "
             "the data of an emptyDir, so take a snapshot first"},
    {.texts = {"corrupt cluster"},
     .cause = "etcd has found that the members have different data, and has raised the alarm CORRUPT",
     .agent = "marks all pods as not ready, adds no member, and takes no snapshot",
     .next = "do not scale the cluster. Find the member with `kubectl usher verify` "
             "(docs/disaster-recovery.md#data-corruption)"},
    {.texts = {"cluster ID mismatch"},
     .cause = "an etcd of another cluster runs at a member's peer URL, often because it has lost its data and "
              "bootstrapped again",
     .agent = "does not start etcd on another cluster's data, so the other etcd probably runs without it",
     .next = "find out which of the two clusters has your data, and delete none. Start the other etcd with the agent. "
             "To archive its data and let it join, grant the permit archive=ID for the member that its log names "
             "(docs/permits.md)"},
    {.texts = {"has already been bootstrapped"},
     .cause = "a member has lost its data, and was started as if the cluster were new",
     .agent = "replaces a member that has lost its data, so this etcd was started without it",
     .next = "start this etcd with the agent (docs/drop-in.md#if-an-upgrade-forgot-the-post-renderer). If the cluster "
             "has no agents, run `etcdctl member remove` and `etcdctl member add` for this member, and start it with "
             "the printed variables"},
    {.texts = {"Was the raft log corrupted"},
     .cause = "the member has lost log entries that it had acknowledged, because its volume was emptied or rolled back",
     .agent = "replaces a member whose volume is empty. It keeps data that is only older, unless you permit otherwise",
     .next = "when the agent reports etcd-not-up, grant the permit archive=ID for the member that it names. That "
             "archives this data, and the pod joins as a new member (docs/permits.md#each-permit)"},
    {.texts = {"crc mismatch"},
     .cause = "a file of the member's WAL is damaged",
     .agent = "archives the data and joins as a new member if the others have a quorum. Otherwise it waits",
     .next = "delete no file, and run `kubectl usher status` (docs/disaster-recovery.md#a-volume-is-damaged)"},
    {.texts = {"permanently removed"},
     .cause = "this member was removed from the cluster, so etcd cannot use its data again",
     .agent = "keeps etcd stopped in this pod. A new pod archives the data, and joins as a new member",
     .next = "if the removal was intended, scale the StatefulSet down. Otherwise delete the pod "
             "(docs/monitoring.md#etcdusherremoved)"},
    {.texts = {"unhealthy cluster"},
     .cause = "etcd refuses to change the membership, because a voter is down, or has been connected for under 5 s",
     .agent = "waits, and repeats its own change when the voters are connected",
     .next = "start the voter that `kubectl usher status` shows as down. If it is permanently lost, remove it "
             "(docs/scaling.md#remove-a-dead-member)"},
    {.texts = {"has been compacted"},
     .cause = "a client has asked for a revision that a compaction or a restore has discarded",
     .agent = "compacts only on request. After a restore, all earlier revisions count as compacted",
     .next = "make the client read its keys again, and watch from the revision of that response. Only a backup has the "
             "old values (docs/undo-a-delete.md#if-the-revision-is-compacted)"},
    {.texts = {"request is too large"},
     .cause = "a request exceeds etcd's --max-request-bytes, which is 1.5 MiB by default",
     .agent = "does not change that limit",
     .next = "write smaller values, or add a higher --max-request-bytes=BYTES to extraArgs"},
    {.texts = {"requested lease not found"},
     .cause = "the lease has expired or was revoked, and etcd has deleted its keys",
     .agent = "does not renew the leases of your clients",
     .next = "make the client grant a new lease, and write its keys again. If it uses authentication, check that it "
             "can log in again (docs/security.md#clients-that-log-in-only-once)"},
    {.texts = {"certificate signed by unknown authority"},
     .cause = "the client or the member that reports this does not trust the CA of the other side's certificate",
     .agent = "warns if a member does not trust its own peer certificate. It cannot see what your clients trust",
     .next = "give the client the current CA (docs/applications.md#get-the-ca-certificate). If you have replaced the "
             "CA in one step, put the old files back (docs/rotate-certificates.md)"},
    {.texts = {"certificate required", "didn't provide a certificate"},
     .cause = "etcd requires a client certificate, and the client has presented none",
     .agent = "issues a certificate for each user that asks for one. It cannot see what your clients present",
     .next = "give the client a certificate of the CA that etcd trusts (docs/client-certificates.md)"},
    {.texts = {"certificate has expired or is not yet valid"},
     .cause = "the certificate of the other side has expired, or a clock is wrong",
     .agent = "warns before a certificate of etcd or its own expires. It does not check those of your clients",
     .next = "check the clocks, and renew that certificate (docs/security.md#certificate-renewal). Restart a client "
             "that reads its certificate only once"},
    {.texts = {"user name is empty"},
     .cause = "authentication is enabled, and the client has not logged in",
     .agent = "enables authentication if auth.autoEnable is set, and never disables it",
     .next = "give the client a user and its password (docs/applications.md)"},
    {.texts = {"invalid user ID or password"},
     .cause = "the user does not exist, or the password is wrong",
     .agent = "gives each user in auth.users the password in that user's Secret",
     .next = "restart the client with the current password (docs/applications.md#what-the-secret-contains)"},
    {.texts = {"etcdserver: permission denied"},
     .cause = "the user's roles do not cover the key or the operation",
     .agent = "gives each user in auth.users only the prefixes that its entry lists",
     .next = "add the key's prefix to that user, and upgrade (docs/applications.md#1-add-the-user)"},
    {.texts = {"invalid auth token", "revision of auth store is old"},
     .cause = "the client's token has expired, or is from before a restart, a restore or a change of users",
     .agent = "logs in again by itself, but cannot do that for your clients",
     .next = "make the client log in again, or restart it (docs/security.md#clients-that-log-in-only-once)"},
    {.texts = {"etcdserver: no leader"},
     .cause = "this member cannot reach a majority of the voters, or an election is in progress",
     .agent = "marks the pod as not ready, and names the members that it cannot reach",
     .next = "run `kubectl usher status`, and follow its line `next` (docs/on-call.md)"},
    {.texts = {"leader changed"},
     .cause = "a new leader was elected while the request waited",
     .agent = "transfers the leadership before the leader's pod stops, so a rollout can cause this briefly",
     .next = "make the client repeat the request. If this happens outside rollouts, look for a slow disk "
             "(docs/sizing.md#disks), a CPU limit or packet loss"},
    {.texts = {"request timed out"},
     .cause = "etcd could not complete the request, because the quorum or the leader was lost, or a disk is slow",
     .agent = "reports a lost quorum and a slow disk in its status",
     .next = "run `kubectl usher status`, and follow its line `next` (docs/on-call.md). A write that timed out may "
             "still have been applied"},
    {.texts = {"took too long", "slow fdatasync"},
     .cause = "the member's disk is slow, it lacks CPU time, or a request reads very many keys",
     .agent = "warns of a slow disk. If usher.leaderDisk is fast, it also moves the leadership to another member",
     .next = "if `kubectl usher status` warns of a disk, follow docs/monitoring.md#etcddiskslow. Otherwise check "
             "etcd's CPU limit, and the request that the line names"},
    {.texts = {"context deadline exceeded"},
     .cause = "the client gave up: it cannot connect, its TLS settings are wrong, or etcd has no quorum",
     .agent = "marks a pod as ready only while its etcd serves linearizable reads",
     .next = "run `kubectl usher status`. If that shows a quorum, check the client's endpoint, its scheme and CA, and "
             "networkPolicy.clientFrom (docs/applications.md#troubleshooting)"},
};

enum { ERROR_COUNT = sizeof errors / sizeof errors[0] };

/* Returns ERROR_COUNT if the line has no known error. */
static size_t error_in(const char *line)
{
    for (size_t i = 0; i < ERROR_COUNT; i++)
        for (size_t text = 0; text < TEXTS_MAX && errors[i].texts[text] != NULL; text++)
            if (strcasestr(line, errors[i].texts[text]) != NULL)
                return i;
    return ERROR_COUNT;
}

static void print_error(const struct etcd_error *error)
{
    char name[HEADLINE_BYTES];
    struct message message;

    snprintf(name, sizeof name, "%s: ", error->texts[0]);
    message_set(&message, "%s", error->cause);
    message_print(stdout, name, &message, ".");
    message_set(&message, "%s", error->agent);
    message_next(&message, "%s", error->next);
    message_print(stdout, "The agent ", &message, "");
}

bool explain_etcd_errors(char *lines)
{
    bool is_found[ERROR_COUNT + 1] = {false}, has_printed = false;

    while (lines != NULL)
        is_found[error_in(strsep(&lines, "\n"))] = true;
    for (size_t i = 0; i < ERROR_COUNT; i++) {
        if (!is_found[i])
            continue;
        if (has_printed)
            putchar('\n');
        print_error(&errors[i]);
        has_printed = true;
    }
    return has_printed;
}
