/* Defects that last until they are repaired, also across restarts of the pod. */
#include "defects.h"

enum { LONGEST_FREEZE_MS = 120 * 1000 };

static const struct {
    const char *name;
    enum schedule schedule;
} kinds[DEFECTS] = {
    [DEFECT_PORT_BLOCKED] = {"a sidecar's port is blocked", SCHEDULE_SILENT_SIDECAR},
    [DEFECT_SIDECAR_FROZEN] = {"a sidecar freezes", SCHEDULE_SILENT_SIDECAR},
    [DEFECT_SIDECAR_CRASHES] = {"a sidecar keeps crashing", SCHEDULE_SILENT_SIDECAR},
    [DEFECT_VOLUME_READ_ONLY] = {"a volume becomes read-only", SCHEDULE_BAD_VOLUME},
    [DEFECT_VOLUME_FULL] = {"a volume fills up", SCHEDULE_BAD_VOLUME},
    [DEFECT_ETCD_CRASHES] = {"an etcd keeps crashing", SCHEDULE_ETCD_CANNOT_START},
    [DEFECT_ETCD_CANNOT_RESTART] = {"an etcd will fail at its next start", SCHEDULE_ETCD_CANNOT_START},
};

static enum defect defects[SLOTS];
static int64_t thaws_at_ms[SLOTS];

enum defect defect_of(int slot) { return defects[slot]; }

enum defect defect_draw(void)
{
    enum defect defect = (enum defect)rng_between(DEFECT_NONE + 1, DEFECTS - 1);

    return schedule_is_on(kinds[defect].schedule) ? defect : DEFECT_NONE;
}

bool defect_stops_etcd(enum defect defect)
{
    return defect == DEFECT_VOLUME_READ_ONLY || defect == DEFECT_ETCD_CRASHES || defect == DEFECT_ETCD_CANNOT_RESTART;
}

void defect_strike(int slot, enum defect defect)
{
    struct pod *pod = &sim_pods.of[slot];

    if (defect == DEFECT_NONE || defects[slot] != DEFECT_NONE)
        return;
    sim_trace("a defect strikes slot %d", slot);
    rules_fault(kinds[defect].name);
    sim_counts.defects++;
    defects[slot] = defect;
    if (defect == DEFECT_SIDECAR_FROZEN) {
        thaws_at_ms[slot] = sim_now_ms() + rng_between(1000, LONGEST_FREEZE_MS);
        task_pause(pod->sidecar, true);
    } else if (defect == DEFECT_SIDECAR_CRASHES) {
        task_kill(&pod->sidecar);
    } else if (defect == DEFECT_VOLUME_READ_ONLY || defect == DEFECT_ETCD_CRASHES) {
        launcher_kill(slot);
        etcd_stop(slot);
    }
}

static void repair(int slot)
{
    if (defects[slot] == DEFECT_NONE)
        return;
    sim_trace("the defect of slot %d is repaired", slot);
    rules_fault("a defect is repaired");
    task_pause(sim_pods.of[slot].sidecar, false);
    defects[slot] = DEFECT_NONE;
}

void defects_repair(void)
{
    for (int slot = 0; slot < SLOTS; slot++)
        repair(slot);
}

void defects_tick(void)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (defects[slot] == DEFECT_SIDECAR_FROZEN &&
            (sim_now_ms() >= thaws_at_ms[slot] || !task_is_paused(sim_pods.of[slot].sidecar)))
            repair(slot);
}

bool defects_silence_sidecar(int slot)
{
    return defects[slot] == DEFECT_PORT_BLOCKED || defects[slot] == DEFECT_SIDECAR_FROZEN;
}

bool defects_let_etcd_start(int slot, const char *snapshot_or_null)
{
    struct wal_facts wal = {0};

    if (defect_stops_etcd(defects[slot]) || (snapshot_or_null != NULL && database_crashes_etcd(snapshot_or_null)))
        return false;
    return defects[slot] != DEFECT_VOLUME_FULL ||
           (snapshot_or_null == NULL && pod_reads_wal(slot, &wal) && wal.state == WAL_IDS);
}
