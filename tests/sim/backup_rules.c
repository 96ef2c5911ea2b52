/* R9: a serving cluster has a backup of its own. Without faults, the next one follows within an interval, and the first
 * one does not wait for the interval at all. No status shows the snapshot of a replaced cluster as the last one. */
#include <inttypes.h>
#include <string.h>

#include "defects.h"
#include "usher/backup/store/location.h"

/* The grace period covers the members' head starts, a back-off after earlier faults, and the transfer. */
enum { CHECK_EVERY_MS = 1000, GRACE_PERIOD_MS = 60 * 1000, SHORT_INTERVAL_MS = 60 * 1000, BACKUPS_MAX = 1024 };

static struct service {
    const struct sim_cluster *cluster; /* NULL = the site does not serve, or has faults */
    int64_t since_ms;
} services[SETS];

static int64_t interval_ms(void) { return sim_pods.of[0].settings.snapshot_every_ms; }

int backup_rules_serving_slot(const struct sim_set *site)
{
    for (int slot = site->first_slot; slot < site->first_slot + site->slot_count; slot++)
        if (etcd_has_quorum(slot) && cluster_id_equals(sim_etcd.processes[slot].cluster->id, site->record.cluster) &&
            defect_of(slot) == DEFECT_NONE && pod_is_ready(slot))
            return slot;
    return -1;
}

/* 0 = the site's location has no backup of that cluster. */
static int64_t last_backup_ms(const struct sim_set *site, const struct sim_cluster *cluster)
{
    const struct backup *backups[BACKUPS_MAX];

    for (size_t i = backups_list(site, backups, BACKUPS_MAX); i-- > 0;)
        if (backups[i]->data.cluster == cluster)
            return backups[i]->seen_at_ms;
    return 0;
}

static void check_status(int slot, const struct sim_cluster *cluster)
{
    const char *location = sim_pods.of[slot].published->tasks.last_snapshot.location, *slash = strrchr(location, '/');
    struct snapshot_name name;

    if (slash != NULL && snapshot_name_read(slash + 1, &name) && cluster_id_differs(name.cluster, cluster->id))
        rules_broken("R9: slot %d serves cluster %" PRIx64 ", and reports %s as its last snapshot", slot,
                     cluster->id.value, slash + 1);
}

static void check_site(const struct sim_set *site, struct service *service)
{
    int slot = sim_is_calm && !locations_are_being_repaired() ? backup_rules_serving_slot(site) : -1;
    const struct sim_cluster *cluster = slot < 0 ? NULL : sim_etcd.processes[slot].cluster;
    int64_t last_ms, due_ms;

    if (cluster != service->cluster)
        *service = (struct service){cluster, sim_now_ms()};
    if (cluster == NULL)
        return;
    last_ms = last_backup_ms(site, cluster);
    due_ms = last_ms > 0 && last_ms + interval_ms() > service->since_ms ? last_ms + interval_ms() : service->since_ms;
    if (sim_now_ms() > due_ms + GRACE_PERIOD_MS)
        rules_broken("R9: cluster %" PRIx64 " has served at site %d for %" PRId64 " s, and %s", cluster->id.value,
                     (int)(site - sim_pods.sets), (sim_now_ms() - service->since_ms) / 1000,
                     last_ms == 0 ? "has no backup" : "its backup is overdue");
    if (sim_now_ms() > service->since_ms)
        check_status(slot, cluster);
}

void backup_rules_tick(void)
{
    if (sim_now_ms() % CHECK_EVERY_MS != 0 || !schedule_is_on(SCHEDULE_OWN_BACKUP))
        return;
    for (int i = 0; i < SETS; i++)
        check_site(&sim_pods.sets[i], &services[i]);
}

void backup_rules_await(void)
{
    int64_t after_ms;

    if (!schedule_is_on(SCHEDULE_OWN_BACKUP))
        return;
    after_ms = interval_ms() <= SHORT_INTERVAL_MS && rng_percent(30) ? sim_now_ms() : 0;
    faults_pass_ms(CHECK_EVERY_MS);
    for (int i = 0; i < SETS; i++)
        while (services[i].cluster != NULL && last_backup_ms(&sim_pods.sets[i], services[i].cluster) <= after_ms)
            faults_pass_ms(CHECK_EVERY_MS);
}
