#include "usher/member/restore/rules/advice_decision.h"

#include "usher/cluster/etcd_timing.h"
#include "usher/cluster/record_restore.h"

enum { REPORT_MS = 5000 }; /* for the other agents' next poll, and their read of the database */

bool restore_advice_is_due(const struct set_record *record, int64_t outage_ms, int64_t election_timeout_ms)
{
    return outage_ms >= election_over_ms(election_timeout_ms) + REPORT_MS && !set_record_is_restoring(record);
}

bool restore_advice_outage_lasts(int64_t outage_ms, int64_t election_timeout_ms)
{
    enum { START_MS = 30 * 1000 }; /* for the cluster's DNS to drop the pods' previous addresses from its cache */

    return outage_ms >= election_over_ms(election_timeout_ms) + START_MS;
}

bool restore_advice_awaits_report(struct report_wait *wait, const struct volume_report *volumes, size_t count,
                                  struct cluster_id cluster, int64_t now_ms)
{
    bool is_missing = false;

    for (size_t i = 0; i < count; i++)
        is_missing |= cluster_id_equals(volumes[i].cluster, cluster) && !volumes[i].is_empty &&
                      volumes[i].data.applied_index == 0;
    if (!is_missing || now_ms - wait->missed_at_ms > 2 * ADVICE_ASK_EVERY_MS)
        wait->missing_since_ms = now_ms;
    if (is_missing)
        wait->missed_at_ms = now_ms;
    return is_missing && now_ms - wait->missing_since_ms < LAST_DATA_AFTER_MS + REPORT_MS;
}
