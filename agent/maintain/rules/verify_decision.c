#include "verify_decision.h"

/* --- transient conditions ----------------------------------------------------------------------------------------- */
static enum reason awaited_of(const struct verify_facts *facts, size_t index)
{
    const struct cluster_view *view = facts->view;
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(view, view->cluster, view->list.members[index].id);

    if (endpoint == NULL || endpoint->state != ENDPOINT_SERVING || facts->has_same_list[index] == TRI_UNKNOWN)
        return REASON_VERIFY_SILENT;
    if (endpoint->revision < facts->revision)
        return REASON_VERIFY_BEHIND;
    return facts->has_same_list[index] == TRI_NO ? REASON_VERIFY_LISTS_DIFFER : REASON_UNKNOWN;
}

struct admin_decision verify_awaits(const struct verify_facts *facts)
{
    const struct member_list *list = &facts->view->list;
    struct admin_decision objection = admin_objection(facts->view);

    if (objection.action != ADMIN_UNKNOWN)
        return objection;
    for (size_t i = 0; i < list->count; i++) {
        enum reason reason = list->members[i].is_learner ? REASON_UNKNOWN : awaited_of(facts, i);
        if (reason != REASON_UNKNOWN)
            return admin_decided_for(ADMIN_WAIT, reason, list->members[i].id);
    }
    return (struct admin_decision){0};
}

bool verify_lists_agree(const struct member_list *a, const struct member_list *b)
{
    for (size_t i = 0; i < a->count; i++) {
        const struct member *other = member_list_find(b, a->members[i].id);
        if (other == NULL || other->is_learner != a->members[i].is_learner ||
            other->peer_urls.count != a->members[i].peer_urls.count)
            return false;
        for (size_t k = 0; k < other->peer_urls.count; k++)
            if (!url_list_contains(&a->members[i].peer_urls, other->peer_urls.url[k]))
                return false;
    }
    return a->count == b->count;
}

/* --- the keys ----------------------------------------------------------------------------------------------------- */
static bool differ(const struct key_hash *a, const struct key_hash *b)
{
    return a->answer == KEYS_HASHED && b->answer == KEYS_HASHED && a->compacted == b->compacted && a->hash != b->hash;
}

bool verify_is_odd(const struct verify_facts *facts, size_t index)
{
    size_t others = 0, different = 0;

    for (size_t i = 0; i < facts->view->list.count; i++) {
        others += i != index && facts->keys[i].answer == KEYS_HASHED ? 1 : 0;
        different += differ(&facts->keys[i], &facts->keys[index]) ? 1 : 0;
    }
    return 2 * different > others;
}

static struct admin_decision compare_hashes(const struct verify_facts *facts)
{
    const struct member_list *list = &facts->view->list;
    struct member_id odd = {0};
    bool is_different = false, has_majority = false;

    for (size_t i = 0; i < list->count; i++) {
        if (facts->keys[i].answer != KEYS_HASHED)
            continue;
        for (size_t k = 0; k < i; k++)
            is_different |= differ(&facts->keys[i], &facts->keys[k]);
        if (!verify_is_odd(facts, i))
            has_majority = true;
        else if (!member_id_is_known(odd))
            odd = list->members[i].id;
    }
    if (!is_different)
        return (struct admin_decision){0};
    return has_majority && member_id_is_known(odd) ? admin_decided_for(ADMIN_REFUSE, REASON_VERIFY_ONE_DIFFERS, odd)
                                                   : admin_decided(ADMIN_REFUSE, REASON_VERIFY_KEYS_DIFFER);
}

/* Reports a voter that returned no comparable hash, which must not pass as equal. */
static struct admin_decision check_gaps(const struct verify_facts *facts)
{
    const struct member_list *list = &facts->view->list;
    const struct key_hash *first = NULL;
    struct admin_decision gap = {0};

    for (size_t i = 0; i < list->count; i++) {
        const struct key_hash *keys = &facts->keys[i];
        if (list->members[i].is_learner)
            continue;
        if (keys->answer == KEYS_NOT_OFFERED)
            return admin_decided_for(ADMIN_UNKNOWN, REASON_VERIFY_NOT_OFFERED, list->members[i].id);
        if (keys->answer != KEYS_HASHED || (first != NULL && first->compacted != keys->compacted))
            gap = admin_decided_for(ADMIN_UNKNOWN, REASON_VERIFY_NOT_READ, list->members[i].id);
        first = first == NULL ? keys : first;
    }
    return gap;
}

/* --- the verdict -------------------------------------------------------------------------------------------------- */
struct admin_decision verify_decide(const struct verify_facts *facts)
{
    const struct cluster_view *view = facts->view;
    struct admin_decision awaited = verify_awaits(facts), keys;

    if (view->live != LIVE_REACHABLE)
        return awaited;
    if (view->access != REASON_UNKNOWN)
        return admin_decided(ADMIN_UNKNOWN, view->access);
    if (facts->has_other_cluster)
        return admin_decided(ADMIN_REFUSE, REASON_VERIFY_TWO_CLUSTERS);
    if (member_id_is_known(facts->duplicate))
        return admin_decided_for(ADMIN_REFUSE, REASON_DUPLICATE_MEMBER, facts->duplicate);
    keys = compare_hashes(facts);
    if (keys.reason != REASON_UNKNOWN)
        return keys;
    for (size_t i = 0; i < view->list.count; i++)
        if (facts->has_same_list[i] == TRI_NO)
            return admin_decided_for(ADMIN_REFUSE, REASON_VERIFY_LISTS_DIFFER, view->list.members[i].id);
    if (admin_has_alarm(view, ALARM_CORRUPT) || admin_has_alarm(view, ALARM_NO_SPACE))
        return admin_decided(ADMIN_REFUSE, REASON_VERIFY_ALARM);
    if (awaited.reason != REASON_UNKNOWN)
        return awaited;
    keys = check_gaps(facts);
    return keys.reason != REASON_UNKNOWN ? keys : admin_decided(ADMIN_DONE, REASON_VERIFY_SAME);
}
