/* Without a set record, only its volume keeps a member with --bootstrap=once from bootstrapping a second cluster: warn
 * about that. */
#include <string.h>

#include "usher/sidecar/task.h"
#include "usher/util/log.h"
#include "usher/util/text_parts.h"

struct memory {
    bool may_found_again;
};

/*
 * While our member is the only voter, its volume is the whole cluster, and a new bootstrap after its loss is intended.
 */
static bool may_found_again(const struct turn *turn)
{
    const struct join_settings *join = &turn->usher->settings->join;
    const char *bootstrap_name = join->bootstrap_once_name;

    return join->bootstrap == BOOTSTRAP_ONCE &&
           (strcmp(bootstrap_name, join->slot_name) == 0 || strcmp(bootstrap_name, join->name) == 0) &&
           member_list_voter_count(&turn->usher->view.list) > 1;
}

static void warn_bootstrap_member(struct memory *memory, const struct turn *turn)
{
    bool was_reported = memory->may_found_again;

    memory->may_found_again = may_found_again(turn);
    if (memory->may_found_again && !was_reported)
        log_line(LOG_LEVEL_WARN, reason_name(REASON_MAY_FOUND_AGAIN), "%s" TEXT_NEXT "%s",
                 reason_sentence(REASON_MAY_FOUND_AGAIN), reason_remedy(REASON_MAY_FOUND_AGAIN));
}

static void take_turn(void *own, const struct turn *turn)
{
    if (turn->usher->record_store.read == NULL && iteration_is_listed(turn))
        warn_bootstrap_member(own, turn);
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;
    out->may_found_again = memory->may_found_again;
}

const struct duty duty_clusters = {take_turn, report, sizeof(struct memory)};
