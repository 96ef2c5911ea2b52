/* Every command: its names, its function and its help. settings_table.c has the flags' texts. */
#include <jansson.h>
#include <string.h>

#include "command_table.h"
#include "usher/admin/entry_points.h"
#include "usher/adopt/entry_points.h"
#include "usher/backup/entry_points.h"
#include "usher/explain/entry_points.h"
#include "usher/history/entry_points.h"
#include "usher/import/entry_points.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/entry_points.h"
#include "usher/migrate/entry_points.h"
#include "usher/restore/entry_points.h"
#include "usher/secrets/entry_points.h"
#include "usher/server/entry_points.h"
#include "usher/sidecar/entry_points.h"
#include "usher/users/entry_points.h"
#include "usher/util/build_commit.h"
#include "usher/util/json_fields.h"
#include "usher/version.h"

static const char inspect[] = "inspection commands", manage[] = "membership and maintenance commands",
                  backup[] = "backup and recovery commands", member[] = "commands that run a member",
                  helpers[] = "commands for pods, systemd units and `kubectl usher`",
                  jobs[] = "commands that `init` and the sidecar run as child processes";

static command_function command_version;

const struct command command_table[] = {
    {.name = "status",
     .run = command_status,
     .group = inspect,
     .summary = "show the members, the leader and the fault tolerance",
     .description =
         "Show each member's role, version, database size and health, and how many voters can fail without a loss of "
         "quorum. The command asks the local sidecar, so run it in the agent's container or on the member's machine.",
     .usage = "[FLAGS]",
     .examples = "# Print a table, even without a terminal\n"
                 "etcd-usher status --output=table\n"
                 "# Follow a scale-up or a rolling restart\n"
                 "etcd-usher status --watch",
     .settings = SETTINGS_FOR_STATUS,
     .flags = "output watch width"},
    {.name = "preflight",
     .run = command_preflight,
     .group = inspect,
     .summary = "check whether this pod can join, or a migration can start",
     .description =
         "Check everything that would prevent this pod from joining the cluster, or a migration to its "
         "site: quorum, versions, DNS, network, certificates, disk space, fsync latency and etcd's flags. Takes the "
         "settings of `init`, and changes nothing. Exits with 3 if a check fails.",
     .usage = "[FLAGS]",
     .examples = "# Check a join to an existing cluster\n"
                 "etcd-usher preflight --endpoints=http://10.0.0.1:2379\n"
                 "# Listen on the peer port here, then test it from the other site\n"
                 "etcd-usher preflight --listen-for=60s\n"
                 "etcd-usher preflight --reach=http://10.1.0.1:2380",
     .settings = SETTINGS_FOR_PREFLIGHT,
     .flags = "etcd-flags ignore-checks listen-for reach output for-plugin"},
    {.name = "verify",
     .run = command_admin,
     .admin = &admin_verify_ops,
     .group = inspect,
     .summary = "check that all voters have the same data",
     .description = "Compare the key-value hash, member list, cluster ID and alarms of all voters. Each voter in turn "
                    "reads all its keys, and applies no writes meanwhile. Exits with 3 if they differ.",
     .usage = "[FLAGS]",
     .examples = "# In the agent's container\n"
                 "etcd-usher verify\n"
                 "# From any machine that reaches the client URLs\n"
                 "etcd-usher verify --endpoints=http://10.0.0.1:2379 --output=json",
     .settings = SETTINGS_FOR_VERIFY,
     .flags = "output"},
    {.name = "check-members",
     .run = command_admin,
     .admin = &admin_check_members_ops,
     .group = inspect,
     .summary = "check that every member is a healthy voter",
     .description =
         "Check that every member is a healthy voter, and that every endpoint serves this cluster. Exits with "
         "4 if that is not so within --timeout, by default 10s.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher check-members --endpoints=dns:etcd-headless:2379",
     .settings = SETTINGS_FOR_VERIFY,
     .flags = "endpoints output"},
    {.name = "check-auth",
     .run = command_check_auth,
     .group = inspect,
     .summary = "check that etcd rejects clients without credentials",
     .description = "Send a read without credentials to each endpoint, or to the local etcd if no endpoints are set. "
                    "Exits with 3 if an endpoint accepts it.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher check-auth --endpoints=https://etcd-0.etcd:2379 --cacert=ca.crt",
     .settings = SETTINGS_FOR_CHECK_AUTH,
     .flags = "endpoints"},
    {.name = "explain",
     .run = command_explain,
     .group = inspect,
     .summary = "explain a reason, an alert or an error of etcd",
     .description =
         "Print what a reason means and what to do about it. REASON is its name or number, or the name of an "
         "event, an alert or a preflight check. LINE is an error of etcd, as a log or a client shows it. "
         "FILE (- for standard input) is such a log, or the facts.json of a pod's plan directory. For "
         "facts, print the join decision that follows from them.",
     .usage = "REASON\n"
              "LINE\n"
              "FILE\n"
              "--reasons",
     .examples = "etcd-usher explain voter-away\n"
                 "etcd-usher explain 'etcdserver: request timed out'\n"
                 "# Why is this pod waiting?\n"
                 "etcd-usher explain /run/etcd-usher/facts.json",
     .flags = "--reasons  print all reasons as a Markdown table"},
    {.name = "version",
     .run = command_version,
     .group = inspect,
     .summary = "print the version",
     .description = "Print the version of etcd-usher. The JSON output also lists its capabilities: the names of all "
                    "commands and settings.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher version",
     .flags = "--output FORMAT  table | json: output format (default: table)"},
    {.name = "transfer-leader",
     .alias = "handover",
     .run = command_admin,
     .admin = &admin_transfer_leader_ops,
     .group = manage,
     .summary = "transfer the leadership to another member",
     .description = "Transfer the leadership to MEMBER, given by name, ID, URL or host. Without MEMBER, choose a "
                    "healthy, caught-up voter other than this pod's member.",
     .usage = "[FLAGS] [MEMBER]",
     .examples = "etcd-usher transfer-leader etcd-1\n"
                 "# Move the leadership away from this pod\n"
                 "etcd-usher transfer-leader",
     .settings = SETTINGS_FOR_TRANSFER_LEADER,
     .flags = "leader-preference dry-run"},
    {.name = "enable-auth",
     .run = command_enable_auth,
     .group = manage,
     .summary = "enable etcd's authentication now",
     .description = "Give --user its password and the role root, and enable authentication through the local etcd. "
                    "Unlike the sidecar's --enable-auth, this does not wait for other sites: their agents and clients "
                    "need credentials first. If authentication is enabled already, nothing changes.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher enable-auth --user=root --password-file=/etc/etcd/password",
     .settings = SETTINGS_FOR_ENABLE_AUTH,
     .flags = "local-endpoint data-dir"},
    {.name = "change-password",
     .run = command_change_password,
     .group = manage,
     .summary = "change the password of the agent's etcd user",
     .description = "Give --user the password in --password-file, through the local etcd. The old password must be in "
                    "a file of the same name with the suffix .previous, which agents try when etcd rejects the new "
                    "one. First give every agent both files. If etcd accepts the new password already, nothing "
                    "changes.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher change-password --user=root --password-file=/etc/etcd/password",
     .settings = SETTINGS_FOR_CHANGE_PASSWORD,
     .flags = "local-endpoint output"},
    {.name = "leave",
     .run = command_leave,
     .group = manage,
     .summary = "remove this pod's member from the cluster",
     .description = "Ask the local sidecar to remove this pod's member from the cluster, and wait for the result. If "
                    "the member is the leader, it transfers the leadership first.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher leave\n"
                 "etcd-usher leave --leave-timeout=2m",
     .settings = SETTINGS_FOR_LEAVE,
     .flags = "leave-timeout"},
    {.name = "remove-member",
     .alias = "retire",
     .run = command_admin,
     .admin = &admin_remove_member_ops,
     .group = manage,
     .summary = "remove members that are dead or have no agent",
     .description = "Remove members that are dead, or that run without an agent, one at a time. Give each MEMBER by "
                    "name, ID, URL or host. The remaining voters must form a healthy quorum. For a running member that "
                    "has an agent, run `etcd-usher leave` in its pod instead.",
     .usage = "[FLAGS] MEMBER...\n"
              "[FLAGS] --other-side",
     .examples = "# Show the steps, then remove three members\n"
                 "etcd-usher remove-member --dry-run old1 old2 old3\n"
                 "etcd-usher remove-member old1 old2 old3\n"
                 "# After a migration, in a pod of the target: remove the members of the source\n"
                 "etcd-usher remove-member --other-side",
     .settings = SETTINGS_FOR_REMOVE_MEMBER,
     .flags = "other-side dry-run output"},
    {.name = "defrag",
     .alias = "shrink",
     .run = command_admin,
     .admin = &admin_defrag_ops,
     .group = manage,
     .summary = "defragment the members one at a time, optionally after a compaction",
     .description = "Defragment the members one at a time, the leader last, to return free database pages to the file "
                    "system. A member serves no requests while it is defragmented, and needs disk space for a second "
                    "copy of its data. Learners and members with little to reclaim are skipped.",
     .usage = "[FLAGS]",
     .examples = "# Show which members would be defragmented\n"
                 "etcd-usher defrag --dry-run\n"
                 "# Discard all but the last 10000 revisions, then defragment\n"
                 "etcd-usher defrag --keep=10000",
     .settings = SETTINGS_FOR_DEFRAG,
     .flags = "keep dry-run output"},
    {.name = "import-v2",
     .run = command_admin,
     .admin = &admin_import_v2_ops,
     .group = manage,
     .summary = "copy the keys of etcd's v2 API to v3 while clients write",
     .description = "Copy the keys of the v2 API to the v3 API, and keep copying changes until a run with "
                    "--writers-moved finishes the import. Keys that other clients wrote in v3 are never overwritten.",
     .usage = "[FLAGS]",
     .examples = "# Check for conflicts, then copy and follow changes\n"
                 "etcd-usher import-v2 --endpoints=http://10.0.0.1:2379 --dry-run\n"
                 "etcd-usher import-v2 --endpoints=http://10.0.0.1:2379\n"
                 "# When no client writes through v2 any more\n"
                 "etcd-usher import-v2 --endpoints=http://10.0.0.1:2379 --writers-moved",
     .settings = SETTINGS_FOR_IMPORT_V2,
     .flags = "prefix dest-prefix transformer writers-moved dry-run"},
    {.name = "snapshot",
     .run = command_admin,
     .admin = &admin_snapshot_ops,
     .group = backup,
     .summary = "save, list or verify snapshots",
     .description = "Save a verified snapshot, in the format of `etcdctl snapshot save`, to FILE (- for standard "
                    "output) or to a backup LOCATION: s3://BUCKET/PREFIX or file:DIR. It is read from MEMBER, or else "
                    "from a caught-up voter, preferably a follower.",
     .usage = "[FLAGS] FILE|LOCATION [MEMBER]\n"
              "[FLAGS] --list LOCATION\n"
              "[FLAGS] --check FILE|LOCATION\n"
              "[FLAGS] --write=FILE FILE|LOCATION",
     .examples = "etcd-usher snapshot backup.db\n"
                 "etcd-usher snapshot s3://backups/prod\n"
                 "# Keep the newest seven snapshots in a directory\n"
                 "etcd-usher snapshot file:/backups --snapshot-keep=7\n"
                 "# Verify the newest snapshot in a bucket\n"
                 "etcd-usher snapshot --check s3://backups/prod\n"
                 "# Write the keys of revision 4710 to a new snapshot, without a cluster\n"
                 "etcd-usher snapshot s3://backups/prod --to-revision=4710 --write=before.db",
     .settings = SETTINGS_FOR_SNAPSHOT,
     .flags = "check list write to-revision to-time from-cluster from-volume scheduled snapshot-keep snapshot-keep-for "
              "output for-plugin"},
    {.name = "changes",
     .run = command_admin,
     .admin = &admin_changes_ops,
     .group = backup,
     .summary = "list the puts and deletes of each revision, to find a mistake",
     .description =
         "List the changes of KEY, of the keys under a prefix, or of all keys, by revision. The command reads "
         "etcd's history, or a backup with --from. Times are known only from continuous backup.",
     .usage = "[FLAGS] [KEY]",
     .examples = "# When were the keys under /app/ deleted?\n"
                 "etcd-usher changes --prefix=/app/\n"
                 "# Each key of one revision\n"
                 "etcd-usher changes --from-revision=4711 --to-revision=4711 --keys\n"
                 "# From a backup, with times\n"
                 "etcd-usher changes --prefix=/app/ --from=s3://backups/prod",
     .settings = SETTINGS_FOR_CHANGES,
     .flags = "prefix from from-revision from-time to-revision to-time from-cluster deletes keys output for-plugin"},
    {.name = "undelete",
     .run = command_admin,
     .admin = &admin_undelete_ops,
     .group = backup,
     .summary = "bring back deleted keys, while the cluster runs",
     .description = "Recreate KEY, or the keys under a prefix, as they were at a revision. The command reads etcd's "
                    "history, or a backup if that revision is compacted. Keys that exist are not changed, unless you "
                    "add --overwrite. No key is deleted.",
     .usage = "[FLAGS] KEY\n"
              "[FLAGS] --prefix=PREFIX",
     .examples = "# Undo a delete at revision 4711\n"
                 "etcd-usher undelete --prefix=/app/ --to-revision=4710 --dry-run\n"
                 "etcd-usher undelete --prefix=/app/ --to-revision=4710\n"
                 "# Take one key from a snapshot\n"
                 "etcd-usher undelete /app/config --from=backup.db --overwrite",
     .settings = SETTINGS_FOR_UNDELETE,
     .flags = "prefix to-revision to-time from-cluster from overwrite yes dry-run output"},
    {.name = "restore",
     .run = command_admin,
     .admin = &admin_restore_ops,
     .group = backup,
     .summary = "replace the cluster's data with a snapshot or the newest volume",
     .description = "Stop all members of this StatefulSet, and bootstrap a new cluster from a snapshot or from this "
                    "pod's volume. Writes that the source does not contain are missing from the new cluster; the old "
                    "data is archived on each volume. Without a source, follow a restore that is in progress. Run it "
                    "with the agent's settings: it needs the set record.",
     .usage = "[FLAGS] [FILE|LOCATION|-]",
     .examples = "# Run the checks, then restore the newest snapshot in a bucket\n"
                 "etcd-usher restore s3://backups/prod --dry-run\n"
                 "etcd-usher restore s3://backups/prod\n"
                 "# After a loss of quorum, in the pod that `etcd-usher rescue` names\n"
                 "etcd-usher restore --from-volume",
     .settings = SETTINGS_FOR_RESTORE,
     .flags = "to-revision to-time from-cluster from-volume gone allow-older reset-root-password again join cancel yes "
              "expect-plan "
              "dry-run output"},
    {.name = "rescue",
     .run = command_admin,
     .admin = &admin_rescue_ops,
     .group = backup,
     .summary = "find the volume with the newest data after a permanent loss of quorum",
     .description = "Ask the agents what each volume contains, and name the one with the newest data. Changes nothing. "
                    "To recover from that volume, run `etcd-usher restore --from-volume` in its pod.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher rescue\n"
                 "# Do not wait for members whose volumes are permanently lost\n"
                 "etcd-usher rescue --gone=etcd-1,etcd-2",
     .settings = SETTINGS_FOR_RESCUE,
     .flags = "gone output"},
    {.name = "replay-wal",
     .run = command_replay_wal,
     .group = backup,
     .summary = "let etcd recover a damaged database from the WAL on this volume",
     .description = "Compare this volume's database with its WAL. If the database is older, missing, corrupt or from "
                    "another cluster, and the WAL has the writes that it lacks, set aside the files that keep etcd "
                    "from replaying them. Otherwise change nothing, and state what is lost. Deletes nothing.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher replay-wal --dry-run\n"
                 "etcd-usher replay-wal",
     .settings = SETTINGS_FOR_REPLAY_WAL,
     .flags = "dry-run"},
    {.name = "archives",
     .run = command_archives,
     .group = backup,
     .summary = "list or delete the archived data on this volume",
     .description = "List or delete the archives on this volume. An archive is member data that the agent moved aside, "
                    "such as after a removal or a restore. It may contain writes that no snapshot has.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher archives\n"
                 "# Show what would be deleted of the data that restores replaced\n"
                 "etcd-usher archives --delete-replaced --dry-run",
     .settings = SETTINGS_FOR_ARCHIVES,
     .flags = "delete delete-replaced dry-run output for-plugin"},
    {.name = "init",
     .run = command_init,
     .group = member,
     .summary = "decide how etcd starts, add the member and write the start plan",
     .description =
         "Run before etcd. Decide whether this member restarts with its data, joins the cluster or bootstraps a new "
         "one. Add the member if necessary, and write the start plan that the launcher, etcd-usher-exec, waits for.",
     .usage = "[FLAGS]",
     .examples = "# Join an existing cluster\n"
                 "etcd-usher init --name=d --peer-url=http://10.0.0.4:2380 --endpoints=http://10.0.0.1:2379",
     .settings = SETTINGS_FOR_INIT,
     .flags = "name peer-url endpoints bootstrap set-record"},
    {.name = "sidecar",
     .run = command_sidecar,
     .group = member,
     .summary = "serve probes and metrics, and promote and remove this pod's member",
     .description = "Run beside etcd. Serve probes, status and metrics, promote this pod's learner, and remove the "
                    "member when it leaves. If configured, also take scheduled snapshots and defragment.",
     .usage = "[FLAGS]",
     .examples = "# With the member's settings in the environment\n"
                 "etcd-usher sidecar\n"
                 "# Take a snapshot every six hours, and defragment at night\n"
                 "etcd-usher sidecar --snapshot-every=6h --snapshot-to=s3://backups/prod --defrag-at=02:00-05:00",
     .settings = SETTINGS_FOR_SIDECAR,
     .flags = "with-init check-settings listen enable-auth users-file"},
    {.name = "install",
     .run = command_install,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "copy the launcher into a shared directory",
     .description = "Copy the launcher, etcd-usher-exec, from the directory of this program into DIR, a directory that "
                    "etcd's container also mounts. With --wait, then wait up to 60 s until the sidecar with that plan "
                    "directory has started, as its postStart hook must.",
     .usage = "[--wait] DIR",
     .examples = "etcd-usher install /usher"},
    {.name = "test-restore",
     .run = command_admin,
     .admin = &admin_test_restore_ops,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "restore the backup to a temporary etcd, and compare it with live data",
     .description = "Read the backup in --snapshot-to as a recovery would, start a temporary etcd on it, and compare "
                    "its keys with those of the live cluster at the same revision. Neither the backup nor the cluster "
                    "is changed. It needs an empty data directory, and a new plan directory that it shares with "
                    "`etcd-usher-exec test-restore`. The chart runs both as a CronJob.",
     .usage = "[FLAGS]",
     .examples = "# With a member's settings in the environment\n"
                 "etcd-usher test-restore --snapshot-to=s3://backups/prod",
     .settings = SETTINGS_FOR_TEST_RESTORE,
     .flags = "snapshot-to decryption-key member-volume-mib data-dir plan-dir output"},
    {.name = "secrets",
     .run = command_secrets,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "create the password and certificate Secrets, and renew certificates",
     .description = "Create the Secrets for etcd's root password, JWT key, CA and certificates, and renew "
                    "certificates that expire soon. The chart runs it as a Job and a CronJob.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher secrets --inventory=etcd-secrets --password-secret=etcd-root",
     .settings = SETTINGS_FOR_SECRETS,
     .flags = "inventory password-secret jwt-secret ca-secret server-secret peer-secret hosts users publish rotate "
              "rotate-user statefulset"},
    {.name = "migrate",
     .alias = "move",
     .run = command_admin,
     .admin = &admin_migrate_ops,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "print the next step of a migration between two StatefulSets",
     .description =
         "Print the next step of a migration, for `kubectl usher migrate`, which carries it out. Changes nothing. "
         "STATE is REPLICAS:SIZE:KIND: the StatefulSet's current replicas, its full number of members, and agent, or "
         "plain if its pods have no agent. FACT is prepared, clients-moved, back, or ready=POD/ADDRESS,... for the "
         "source's pods. With the argument network, print which members cannot reach each other.",
     .usage = "[FLAGS] source=STATE target=STATE [FACT...]\n"
              "[FLAGS] network",
     .examples = "# Print all remaining steps\n"
                 "etcd-usher migrate --dry-run source=3:3:plain target=0:3:agent",
     .settings = SETTINGS_FOR_MIGRATE,
     .flags = "source-cluster dry-run output"},
    {.name = "replace",
     .run = command_admin,
     .admin = &admin_replace_ops,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "remove a pod's member, so that the recreated pod joins as a new member",
     .description = "Remove the member of POD, a pod of this StatefulSet, if the cluster can tolerate that. `kubectl "
                    "usher replace` runs this command and then deletes the pod, which joins again as a new member.",
     .usage = "[FLAGS] POD",
     .examples = "etcd-usher replace etcd-1 --dry-run",
     .settings = SETTINGS_FOR_REPLACE,
     .flags = "new-volume expect-plan dry-run output"},
    {.name = "question",
     .run = command_question,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "print the permit that this pod is waiting for, as JSON",
     .description = "Print the permit (a one-time approval) that this pod is waiting for, as one line of JSON. "
                    "`kubectl usher approve` runs this command.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher question",
     .settings = SETTINGS_FOR_LEAVE,
     .flags = "plan-dir"},
    {.name = "receive",
     .run = command_receive,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "save a snapshot from standard input on this pod's volume",
     .description = "Read a snapshot from standard input, verify it, and save it as FILE. By default it is saved in "
                    "the data directory (USHER_DATA_DIR), where a restore finds it.",
     .usage = "[FLAGS] [FILE] <SNAPSHOT",
     .examples = "etcd-usher receive <backup.db",
     .flags = "--output FORMAT        table | json: output format (default: table)\n"
              "--decryption-key FILE  age private key; - reads it from standard input, before the snapshot\n"
              "                       [USHER_DECRYPTION_KEY]"},
    {.name = "errand",
     .run = command_errand,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "wait for a signal, to keep a helper pod running",
     .description = "Wait for SIGTERM, SIGINT or SIGHUP. This keeps a helper pod running, so that `kubectl usher` can "
                    "run other commands in it.",
     .usage = "",
     .examples = "etcd-usher errand"},
    {.name = "etcd-process",
     .run = command_etcd_process,
     .group = helpers,
     .mark = MARK_INTERNAL,
     .summary = "print how each running etcd was started, as JSON",
     .description = "Print the arguments, variables, working directory and configuration file of each etcd in this PID "
                    "namespace. Variables that hold a password or a secret are omitted. `kubectl usher inject` runs "
                    "this command in an ephemeral container, as etcd's user.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher etcd-process\n"
                 "# Keep the ephemeral container running for two minutes\n"
                 "etcd-usher etcd-process --idle=2m",
     .flags = "--idle DURATION  print nothing, and exit after this time or on a signal"},
    {.name = "ship",
     .run = command_admin,
     .admin = &admin_ship_ops,
     .group = jobs,
     .mark = MARK_INTERNAL,
     .summary = "upload the changes of the local etcd, for a continuous backup",
     .description = "Watch the local etcd, and upload its changes after REVISION to LOCATION as segments. The sidecar "
                    "runs this with --snapshot-changes. Do not run a second one for the same location.",
     .usage = "[FLAGS] LOCATION CLUSTER_ID REVISION",
     .examples = "etcd-usher ship --snapshot-changes=10s s3://backups/prod cdf818194e3a8c32 4711",
     .settings = SETTINGS_FOR_SHIP,
     .flags = "snapshot-changes"},
    {.name = "ship-volume",
     .run = command_ship_volume,
     .group = jobs,
     .mark = MARK_INTERNAL,
     .summary = "upload the last changes of a stopped etcd, from its volume",
     .description = "Wait until the local etcd has exited, and upload the changes after REVISION from its database to "
                    "LOCATION as segments. A sidecar with --snapshot-changes runs this before it exits.",
     .usage = "[FLAGS] LOCATION CLUSTER_ID REVISION",
     .examples = "etcd-usher ship-volume s3://backups/prod cdf818194e3a8c32 4711",
     .settings = SETTINGS_FOR_VOLUME_JOB,
     .flags = "scheduled timeout"},
    {.name = "fetch-snapshot",
     .run = command_fetch_snapshot,
     .group = jobs,
     .mark = MARK_INTERNAL,
     .summary = "download the snapshot that a new cluster bootstraps from",
     .description = "Download the newest snapshot in LOCATION, apply the later changes of a continuous backup, and "
                    "save the result as FILE. The agent runs this for --restore-from, with --scheduled: it then "
                    "retries a failure every 15 s. To get a copy for yourself, use "
                    "`snapshot --write`.",
     .usage = "[FLAGS] LOCATION FILE",
     .examples = "etcd-usher fetch-snapshot s3://backups/prod backup.db",
     .settings = SETTINGS_FOR_FETCH,
     .flags = "scheduled own-cluster reset-root-password"},
    {.name = "find-snapshot",
     .run = command_find_snapshot,
     .group = jobs,
     .mark = MARK_INTERNAL,
     .summary = "print the newest snapshot of a cluster, as JSON",
     .description =
         "Print the newest snapshot in LOCATION of the first cluster in CLUSTER_IDS, or else of the clusters "
         "after it, which it has replaced. Print nothing if there is none. The agent runs this during an "
         "outage, to advise a restore. With --scheduled, it retries a failure every 15 s.",
     .usage = "[FLAGS] LOCATION CLUSTER_IDS",
     .examples = "etcd-usher find-snapshot s3://backups/prod cdf818194e3a8c32",
     .settings = SETTINGS_FOR_FETCH,
     .flags = "scheduled timeout"},
    {.name = "check-location",
     .run = command_check_location,
     .group = jobs,
     .mark = MARK_INTERNAL,
     .summary = "print what a backup location has of a running cluster, as JSON",
     .description = "List LOCATION, and print the newest revision of the cluster that its files reach, and any other "
                    "cluster that writes to it. The sidecar runs this with --scheduled, which also records the parent "
                    "of that cluster in LOCATION.",
     .usage = "[FLAGS] LOCATION CLUSTER_ID",
     .examples = "etcd-usher check-location s3://backups/prod cdf818194e3a8c32",
     .settings = SETTINGS_FOR_VOLUME_JOB,
     .flags = "scheduled timeout"},
    {.name = "apply-users",
     .run = command_admin,
     .admin = &admin_apply_users_ops,
     .group = jobs,
     .mark = MARK_INTERNAL,
     .summary = "make etcd's application users match --users-file",
     .description = "Create, update and delete application users through the local etcd, until they match "
                    "--users-file. The sidecar runs this whenever the file changes.",
     .usage = "[FLAGS]",
     .examples = "etcd-usher apply-users --users-file=/etc/etcd/users.json",
     .settings = SETTINGS_FOR_APPLY_USERS,
     .flags = "users-file"},
};
const size_t command_count = sizeof command_table / sizeof command_table[0];

const struct command *command_find(const char *name)
{
    for (size_t i = 0; i < command_count; i++)
        if (strcmp(name, command_table[i].name) == 0 ||
            (command_table[i].alias != NULL && strcmp(name, command_table[i].alias) == 0))
            return &command_table[i];
    return NULL;
}

static void print_commands(FILE *to, enum help_detail detail)
{
    const char *group = NULL;

    for (size_t i = 0; i < command_count; i++) {
        const struct command *command = &command_table[i];
        if (!help_lists(detail, command->mark))
            continue;
        if (command->group != group)
            fprintf(to, "\n%s:\n", command->group);
        group = command->group;
        fprintf(to, "  %-15s  %s%s\n", command->name, command->summary, help_mark_text(command->mark));
    }
}

static void print_aliases(FILE *to)
{
    fputs("\naliases:\n", to);
    for (size_t i = 0; i < command_count; i++)
        if (command_table[i].alias != NULL)
            fprintf(to, "  %-15s  alias of %s%s\n", command_table[i].alias, command_table[i].name,
                    help_mark_text(MARK_DEPRECATED));
}

void help_print_overview(FILE *to, enum help_detail detail)
{
    fputs("An agent that runs beside each etcd member. It bootstraps the cluster, adds, promotes and removes\n"
          "members, and takes and restores backups.\n\n"
          "usage: etcd-usher COMMAND [FLAGS]\n",
          to);
    print_commands(to, detail);
    if (detail == HELP_SHORT) {
        fputs("\nRun `etcd-usher COMMAND -h` for the examples and flags of a command.\n"
              "Run `etcd-usher --help` for the internal commands, the aliases and the exit codes.\n",
              to);
        return;
    }
    print_aliases(to);
    fputs("\nexit codes:\n"
          "  0  success\n"
          "  1  failure; a retry may succeed\n"
          "  2  invalid usage or settings\n"
          "  3  refused; the message says what an operator must decide\n"
          "  4  timed out\n\n"
          "Run `etcd-usher COMMAND -h` for a command's examples and its own flags, or --help for all flags.\n"
          "In the agent's container, commands take the addresses and credentials from its environment.\n",
          to);
}

/* They are derived from the tables, so the plugin can ask for any command or flag that is added later. */
static json_t *capabilities(void)
{
    json_t *names = json_array();
    bool is_complete = true;

    for (size_t i = 0; i < command_count; i++)
        is_complete &= json_array_append_new(names, json_string(command_table[i].name)) == 0;
    for (size_t i = 0; settings_flag_at(i) != NULL; i++)
        is_complete &= json_array_append_new(names, json_sprintf("--%s", settings_flag_at(i))) == 0;
    if (is_complete)
        return names;
    json_decref(names);
    return NULL;
}

/* Returns "" for any argument but --output. */
static const char *version_format(int argc, char *const argv[])
{
    if (argc == 2 && strncmp(argv[1], "--output=", strlen("--output=")) == 0)
        return argv[1] + strlen("--output=");
    if (argc == 3 && strcmp(argv[1], "--output") == 0)
        return argv[2];
    return argc == 1 ? "table" : "";
}

static enum usher_exit command_version(const struct command *command, int argc, char *argv[])
{
    const char *format = version_format(argc, argv);

    if (strcmp(format, "json") == 0) {
        json_t *result = json_pack("{sb ss ss so}", "ok", true, "version", USHER_VERSION, "commit", build_commit(),
                                   "capabilities", capabilities());
        return json_print_line(stdout, result) ? USHER_EXIT_DONE : USHER_EXIT_FAILED;
    }
    if (strcmp(format, "table") != 0)
        return help_usage_error(command);
    /* As SemVer build metadata, so that the version remains the second and last word, where scripts read it. */
    printf("etcd-usher " USHER_VERSION "%s%s\n", build_commit()[0] != '\0' ? "+" : "", build_commit());
    return USHER_EXIT_DONE;
}
