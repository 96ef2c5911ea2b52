/* Warns if the agent has credentials (--user), but etcd's authentication is disabled. That setting is part of the data, so restoring a snapshot
 * from before `auth enable` opens the cluster to every client. */
#include <stdio.h>

#include "usher/host/log.h"
#include "usher/host/text_parts.h"
#include "usher/sidecar/duty.h"

enum { CHECK_EVERY_MS = 60 * 1000, CHECK_SOON_MS = 5000, CALL_MS = 1000 };

struct memory {
    struct cluster_id cluster; /* that was checked last */
    int64_t check_at_ms;
    enum tri is_enabled; /* the last known state */
    char warning[512];
};

static void take_turn(void *own, const struct turn *turn)
{
    struct memory *memory = own;
    const struct usher *usher = turn->usher;
    const char *user = usher->settings->tls.user;
    int64_t now_ms = usher->world->now_ms(usher->world->self);
    enum tri is_enabled;

    if (user[0] == '\0' || usher->world->auth_is_enabled == NULL || turn->membership != MEMBERSHIP_VOTER || !turn->own.has_quorum)
        return;
    if (now_ms < memory->check_at_ms && cluster_id_equals(memory->cluster, turn->cluster))
        return;
    is_enabled = usher->world->auth_is_enabled(usher->world->self, usher->settings->local_endpoint, deadline_in_ms(CALL_MS));
    memory->cluster = turn->cluster;
    memory->check_at_ms = now_ms + (is_enabled == TRI_YES ? CHECK_EVERY_MS : CHECK_SOON_MS);
    if (is_enabled == TRI_UNKNOWN || is_enabled == memory->is_enabled)
        return;
    if (is_enabled == TRI_NO) {
        snprintf(memory->warning, sizeof memory->warning, "%s" TEXT_SEEN "--user is %.100s" TEXT_NEXT "%s",
                 reason_sentence(REASON_AUTH_DISABLED), user, reason_remedy(REASON_AUTH_DISABLED));
        usher_warn(usher, REASON_AUTH_DISABLED, "AuthDisabled", memory->warning);
    } else if (memory->is_enabled == TRI_NO) {
        memory->warning[0] = '\0';
        log_info("etcd's authentication is now enabled");
    }
    memory->is_enabled = is_enabled;
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;

    out->auth_is_enabled = memory->is_enabled;
    out->auth_warning = memory->warning;
}

const struct duty duty_auth = {take_turn, report, sizeof(struct memory)};
