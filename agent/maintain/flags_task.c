/* After a join, warns once if our etcd's flags differ from the other members', which etcd itself does not report. */
#include <stdlib.h>

#include "usher/maintain/entry_points.h"
#include "usher/member/tasks/task.h"
#include "usher/util/bounded_text.h"

enum { ASK_MS = 1000, TRIES = 5, AGAIN_MS = 2000, DIFFERENCES_BYTES = 1024 };

struct flags_memory {
    unsigned tries;
    int64_t again_at_ms;
};

static void compare(const struct member_settings *ours, const struct member_settings *theirs, const char *member_name,
                    char text[DIFFERENCES_BYTES])
{
    for (int i = 0; i < FLAGS_SHARED; i++) {
        enum etcd_flag flag = (enum etcd_flag)i;
        if (etcd_flags_differ(&ours->flags, &theirs->flags, flag))
            text_append(text, DIFFERENCES_BYTES, "; ", "%s has --%s=%s, but this member has %s", member_name,
                        etcd_flag_name(flag), etcd_flags_value(&theirs->flags, flag),
                        etcd_flags_value(&ours->flags, flag));
    }
    if (ours->quota_bytes > 0 && theirs->quota_bytes > 0 && ours->quota_bytes != theirs->quota_bytes)
        text_append(text, DIFFERENCES_BYTES, "; ", "%s has --%s=%lld, but this member has %lld", member_name,
                    etcd_flag_name(FLAG_QUOTA), (long long)theirs->quota_bytes, (long long)ours->quota_bytes);
}

/* Reports only one member that differs: the others of its site have the same flags. */
static void warn_differences(const struct iteration *iteration, const char *differences)
{
    struct message message;

    message_set(&message, "this member's etcd flags differ from those of an existing member");
    message_seen(&message, "%s", differences);
    message_next(&message, "use the same flags on all members: the smallest quota limits the whole cluster, and other "
                           "differences make its behaviour depend on the member that a client connects to");
    log_message(LOG_LEVEL_WARN, NULL, &message);
    usher_event(iteration->usher, true, "FlagsDiffer", &message);
}

static bool is_reported(const struct member_settings *settings)
{
    return settings->quota_bytes != 0 || settings->flags.is_whole;
}

/* Returns false if a member did not report its flags, and no difference was found. */
static bool ask_and_compare(const struct iteration *iteration, struct member_settings *flags)
{
    const struct usher *usher = iteration->usher;
    const struct member_list *list = &usher->view.list;
    const char *addresses[MEMBERS_MAX + 1] = {usher->settings->local_endpoint}, *names[MEMBERS_MAX + 1] = {""};
    char differences[DIFFERENCES_BYTES] = "";
    size_t count = 1;
    bool are_all_reported = true;

    for (size_t i = 0; i < list->count; i++) {
        if (member_id_equals(list->members[i].id, iteration->id) || list->members[i].client_urls.count == 0)
            continue;
        names[count] = list->members[i].name;
        addresses[count++] = list->members[i].client_urls.url[0];
    }
    usher->world->etcd.read_flags(usher->world->self, addresses, count, usher_deadline(usher, ASK_MS), flags);
    if (!is_reported(&flags[0]))
        return false;
    for (size_t i = 1; i < count && differences[0] == '\0'; i++) {
        are_all_reported &= is_reported(&flags[i]);
        compare(&flags[0], &flags[i], names[i], differences);
    }
    if (differences[0] == '\0')
        return are_all_reported;
    warn_differences(iteration, differences);
    return true;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct flags_memory *memory = own;
    struct member_settings *flags;

    if (!iteration->was_learner || iteration->membership != MEMBERSHIP_VOTER || memory->tries >= TRIES ||
        !iteration_is_listed(iteration) || !iteration_is_due(iteration, &memory->again_at_ms, AGAIN_MS))
        return;
    memory->tries++;
    flags = calloc(MEMBERS_MAX + 1, sizeof *flags);
    if (flags != NULL && ask_and_compare(iteration, flags))
        memory->tries = TRIES;
    free(flags);
}

const struct sidecar_task task_flags = {run_iteration, NULL, sizeof(struct flags_memory)};
