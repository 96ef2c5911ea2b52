/* etcd's container, after agent/launcher/main.c: it waits for the plan, restores a snapshot if the plan says so, opens
 * the stop socket, and starts etcd. The kubelet restarts it after a back-off. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "defects.h"
#include "launcher.h"
#include "restore.h"
#include "usher/cluster/record_restore.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/plan.h"
#include "usher/util/text_file.h"

enum {
    POLL_MS = 200,
    FLUSH_MS = 2000,
    BACK_OFF_MS = 3000,
    RESTORE_MS = 4000,
    LARGE_RESTORE_MS = 60 * 1000,
    FIRST_MINOR_THAT_BUMPS = 5
};

static struct launcher {
    bool is_restoring, start_trial_failed;
    int snapshot_lock;
    struct sim_data snapshot;
    uint64_t bump;
    int64_t restored_at_ms, exits_at_ms;
    char token[2 * NAME_BYTES];
    /* The marker in the plan directory: the token of a bootstrap plan that has started etcd. */
    char launched[2 * NAME_BYTES];
    unsigned launched_life;           /* of the pod */
    char trial_token[2 * NAME_BYTES]; /* of the last trial of a restore */
    unsigned trial_life;
    int64_t trial_ends_at_ms; /* 0 = it has ended */
    uint64_t trial_revision;
} launchers[SLOTS];

static void back_off(int slot) { sim_pods.of[slot].etcd_again_ms = sim_now_ms() + rng_between(POLL_MS, BACK_OFF_MS); }

void launcher_kill(int slot)
{
    if (launchers[slot].is_restoring)
        close(launchers[slot].snapshot_lock);
    launchers[slot].is_restoring = false;
    launchers[slot].exits_at_ms = 0;
    if (launchers[slot].trial_ends_at_ms != 0)
        launchers[slot].trial_token[0] = '\0';
}

static int open_stop_socket(int slot)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "%.90s/" ETCD_STOP_SOCKET, sim_pods.of[slot].settings.plan_dir);
    unlink(address.sun_path);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof address) != 0)
        rules_broken("the simulator cannot open %s", address.sun_path);
    return fd;
}

static bool plan_says_start(int slot, bool *out_bootstraps)
{
    struct pod *pod = &sim_pods.of[slot];
    enum plan_state state = PLAN_UNKNOWN;

    if (!pod->plan_is_idle)
        pod->plan_is_idle = plan_read(&pod->settings, &state, out_bootstraps) != PLAN_FILE_READ || state != PLAN_START;
    return !pod->plan_is_idle;
}

static void start_etcd(int slot, bool bootstraps)
{
    struct launcher *launcher = &launchers[slot];

    if (bootstraps) {
        memcpy(launcher->launched, launcher->token, sizeof launcher->launched);
        launcher->launched_life = sim_pods.of[slot].life;
    }
    back_off(slot);
    if (plan_says_start(slot, &bootstraps) && etcd_start(slot))
        sim_etcd.processes[slot].stop_socket = open_stop_socket(slot);
    else
        sim_trace("etcd of slot %d exited at its start", slot);
}

static bool has_database(int slot)
{
    char path[PATH_BYTES + 32];

    snprintf(path, sizeof path, "%s/member/snap/db", sim_pods.of[slot].settings.data_dir);
    return access(path, F_OK) == 0;
}

static void begin_restore(int slot, const char *path)
{
    struct launcher *launcher = &launchers[slot];
    char bump[32] = "";

    launcher->snapshot = database_read(path);
    launcher->snapshot_lock = open(path, O_RDONLY | O_CLOEXEC);
    launcher->is_restoring = launcher->snapshot_lock >= 0;
    launcher->restored_at_ms = sim_now_ms() + rng_between(POLL_MS, RESTORE_MS);
    if (launcher->snapshot.cluster == NULL || !defects_let_etcd_start(slot, path) ||
        flock(launcher->snapshot_lock, LOCK_EX | LOCK_NB) != 0 ||
        !etcd_plan_value(slot, "\nrestore-bump=", bump, sizeof bump)) {
        sim_trace("launcher of slot %d: the snapshot was not restored", slot);
        launcher_kill(slot);
        back_off(slot);
    }
    launcher->bump = sim_pods.of[slot].minor >= FIRST_MINOR_THAT_BUMPS ? strtoull(bump, NULL, 10) : 0;
}

static void finish_restore(int slot)
{
    struct launcher *launcher = &launchers[slot];
    struct pod *pod = &sim_pods.of[slot];
    const struct sim_cluster *cluster = etcd_create_cluster(slot, pod->settings.data_dir, launcher->snapshot,
                                                            etcd_revision(launcher->snapshot) + launcher->bump);

    launcher_kill(slot);
    pod->data_minor = pod->minor;
    restore_rules_restored(slot, cluster, launcher->token);
    if (!sim_is_calm && rng_percent(10)) {
        rules_fault("the launcher is killed between the restore and the start");
        back_off(slot);
        return;
    }
    start_etcd(slot, true);
}

/* The agent requests a trial run of etcd before it adds a member. */
static void answer_trial(int slot)
{
    const struct pod *pod = &sim_pods.of[slot];
    bool repeats = launchers[slot].start_trial_failed && !defect_stops_etcd(defect_of(slot));
    const char *result =
        defect_stops_etcd(defect_of(slot)) ? ETCD_TRIAL_FAILS "\netcd exited with code 1" : ETCD_TRIAL_WORKS;
    char path[PATH_BYTES + 32];

    if (pod->sidecar == NULL || (pod->sidecar_state->usher.progress.waiting_for != REASON_ETCD_IS_TRIED && !repeats))
        return;
    launchers[slot].start_trial_failed = defect_stops_etcd(defect_of(slot));
    snprintf(path, sizeof path, "%s/" ETCD_TRIAL_FILE, pod->settings.plan_dir);
    if (!text_file_write(path, result, strlen(result), 0640, false, NULL))
        rules_broken("the simulator cannot write %s", path);
}

static void report_restore_trial(int slot, const char *state, const char *detail)
{
    char path[PATH_BYTES + 32], text[4 * NAME_BYTES];
    int length = snprintf(text, sizeof text, "%s\n%s\n%s\n", launchers[slot].trial_token, state, detail);

    snprintf(path, sizeof path, "%s/" RESTORE_TRIAL_FILE, sim_pods.of[slot].settings.plan_dir);
    if (!text_file_write(path, text, (size_t)length, 0640, false, NULL))
        rules_broken("the simulator cannot write %s", path);
}

/* The bootstrap that follows restores the snapshot again, since the simulator does not keep the data of the trial. */
static void run_restore_trial(int slot)
{
    struct launcher *launcher = &launchers[slot];
    char path[PATH_BYTES + 64], token[sizeof launcher->trial_token], bump[32];
    struct sim_data data;

    if (!etcd_plan_value(slot, "\ntrial-snapshot=", path, sizeof path) ||
        !etcd_plan_value(slot, "\ninitial-cluster-token=", token, sizeof token) ||
        !etcd_plan_value(slot, "\nrestore-bump=", bump, sizeof bump))
        return;
    if (launcher->trial_life != sim_pods.of[slot].life || strcmp(launcher->trial_token, token) != 0) {
        memcpy(launcher->trial_token, token, sizeof token);
        launcher->trial_life = sim_pods.of[slot].life;
        launcher->trial_ends_at_ms =
            sim_now_ms() + rng_between(POLL_MS, rng_percent(10) ? LARGE_RESTORE_MS : RESTORE_MS);
    }
    if (launcher->trial_ends_at_ms == 0 || sim_now_ms() < launcher->trial_ends_at_ms)
        return;
    launcher->trial_ends_at_ms = 0;
    data = database_read(path);
    if (data.cluster == NULL || !defects_let_etcd_start(slot, path)) {
        report_restore_trial(slot, RESTORE_TRIAL_FAILS, "etcd exited with code 1");
        return;
    }
    launcher->trial_revision =
        etcd_revision(data) + (sim_pods.of[slot].minor >= FIRST_MINOR_THAT_BUMPS ? strtoull(bump, NULL, 10) : 0);
    report_restore_trial(slot, RESTORE_TRIAL_SERVES, "http://127.0.0.1:1");
}

bool launcher_check_trial(void *self, const char *url, struct deadline deadline, struct etcd_status *out,
                          struct usher_error *err)
{
    int slot = ((const struct caller *)self)->slot;

    (void)url;
    (void)deadline;
    (void)err;
    *out = (struct etcd_status){.revision = launchers[slot].trial_revision};
    snprintf(out->version, sizeof out->version, "3.%d.30", (int)sim_pods.of[slot].minor);
    return true;
}

static void follow_plan(int slot)
{
    struct launcher *launcher = &launchers[slot];
    char path[PATH_BYTES + 32];
    bool bootstraps = false;

    if (!plan_says_start(slot, &bootstraps)) {
        answer_trial(slot);
        if (set_record_restore_phase(&pod_set(slot)->record) == RESTORE_PHASE_TRYING)
            run_restore_trial(slot);
        return;
    }
    if (bootstraps &&
        (!etcd_plan_value(slot, "\ninitial-cluster-token=", launcher->token, sizeof launcher->token) ||
         (launcher->launched_life == sim_pods.of[slot].life && strcmp(launcher->launched, launcher->token) == 0)))
        return;
    if (bootstraps && etcd_plan_value(slot, "\nrestore-from=", path, sizeof path) && !has_database(slot))
        begin_restore(slot, path);
    else
        start_etcd(slot, bootstraps);
}

/* After SIGTERM, etcd keeps serving briefly. The database file may lag while the member has a quorum, because the
 * agent should not read it then. */
static void watch_etcd(int slot)
{
    struct launcher *launcher = &launchers[slot];
    const struct sim_process *process = &sim_etcd.processes[slot];
    char byte;

    if (sim_now_ms() - process->flushed_at_ms >= FLUSH_MS || !etcd_has_quorum(slot))
        database_flush(slot);
    if (launcher->exits_at_ms == 0 && pod_set(slot)->record.restore.id[0] != '\0' &&
        recv(process->stop_socket, &byte, 1, 0) == 1)
        launcher->exits_at_ms = sim_now_ms() + rng_between(0, 1500);
    if (launcher->exits_at_ms != 0 && sim_now_ms() >= launcher->exits_at_ms) {
        etcd_stop(slot);
        back_off(slot);
    }
}

void launcher_tick(int slot)
{
    struct launcher *launcher = &launchers[slot];

    if (sim_now_ms() % POLL_MS != 0)
        return;
    if (sim_etcd.processes[slot].is_running) {
        watch_etcd(slot);
        return;
    }
    launcher->exits_at_ms = 0;
    if (launcher->is_restoring && sim_now_ms() >= launcher->restored_at_ms)
        finish_restore(slot);
    else if (!launcher->is_restoring && !sim_pods.of[slot].etcd_got_sigterm &&
             sim_now_ms() >= sim_pods.of[slot].etcd_again_ms)
        follow_plan(slot);
}
