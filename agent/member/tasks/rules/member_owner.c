#include "usher/member/tasks/rules/member_owner.h"

#include <string.h>

#include "usher/cluster/quorum.h"

static bool has_record(const struct member_owners *owners)
{
    return owners->record != NULL && owners->record->state == RECORD_CLUSTER;
}

/* Returns "1.peers:2380" for "http://etcd-1.peers:2380", or NULL if the URL is not that of a pod of the set. */
static const char *after_name(const char *set_name, const char *url)
{
    struct url_parts parts = url_split(url);
    const char *host = parts.authority.start;
    size_t length = strlen(set_name);

    if (parts.scheme.length == 0 || length == 0 || strncmp(host, set_name, length) != 0 || host[length] != '-')
        return NULL;
    return host + length + 1;
}

static bool names_ordinal(const struct member_owners *owners, int64_t ordinal)
{
    for (size_t i = 0; has_record(owners) && i < owners->record->slot_count; i++)
        if (member_id_is_known(owners->record->slots[i].id) &&
            stateful_set_ordinal(owners->set->name, owners->record->slots[i].name) == ordinal)
            return true;
    return false;
}

/* The evidence required in addition to a matching host name, since both sites of a migration may share a DNS zone. */
enum evidence { BY_PRIVATE_NAME, BY_RECORD_TOO, BY_ANY_NAME };

/* Returns the ordinal in `theirs` if the rest of the URL equals `ours` and the required evidence exists, else -1. */
static int64_t matching_ordinal(const struct member_owners *owners, const char *ours, const char *theirs,
                                enum evidence evidence)
{
    const char *our_rest = after_name(owners->set->name, ours), *their_rest = after_name(owners->set->name, theirs);
    int64_t ordinal = 0;
    size_t digits;

    if (our_rest == NULL || their_rest == NULL)
        return -1;
    our_rest += strspn(our_rest, "0123456789");
    digits = strspn(their_rest, "0123456789");
    if (digits == 0 || digits > 9 || strcmp(our_rest, their_rest + digits) != 0 || our_rest[0] != '.')
        return -1;
    for (size_t i = 0; i < digits; i++)
        ordinal = ordinal * 10 + (their_rest[i] - '0');
    return evidence == BY_ANY_NAME || url_domain_is_cluster_local(our_rest + 1) ||
                   (evidence == BY_RECORD_TOO && names_ordinal(owners, ordinal))
               ? ordinal
               : -1;
}

static int64_t ordinal_of_url(const struct member_owners *owners, const char *url, enum evidence evidence)
{
    int64_t ordinal = -1;

    if (owners->set == NULL || owners->peer_urls == NULL)
        return -1;
    for (size_t i = 0; i < owners->peer_urls->count && ordinal < 0; i++)
        ordinal = matching_ordinal(owners, owners->peer_urls->url[i], url, evidence);
    return ordinal;
}

static int64_t ordinal_by_url(const struct member_owners *owners, const struct member *member, enum evidence evidence)
{
    int64_t ordinal = -1;

    for (size_t i = 0; i < member->peer_urls.count && ordinal < 0; i++)
        ordinal = ordinal_of_url(owners, member->peer_urls.url[i], evidence);
    return ordinal;
}

bool member_owner_is_our_set(const struct member_owners *owners, const struct member *member)
{
    return (has_record(owners) && set_record_has_id(owners->record, member->id)) ||
           ordinal_by_url(owners, member, BY_RECORD_TOO) >= 0;
}

bool member_owner_may_be_our_set(const struct member_owners *owners, const struct member *member)
{
    return member_owner_is_our_set(owners, member) || ordinal_by_url(owners, member, BY_ANY_NAME) >= 0;
}

int64_t member_owner_ordinal_by_name(const struct member_owners *owners, const struct member *member)
{
    return ordinal_by_url(owners, member, BY_ANY_NAME);
}

static bool is_unwanted(const struct stateful_set_facts *set, int64_t ordinal)
{
    return ordinal >= 0 && (stateful_set_wants_no_pods(set) || stateful_set_excludes(set, ordinal) == TRI_YES);
}

bool member_owner_is_scaled_down(const struct member_owners *owners, const struct member *member, int64_t *out_ordinal)
{
    int64_t ordinal = -1;

    if (owners->set == NULL)
        return false;
    for (size_t i = 0; has_record(owners) && i < owners->record->slot_count; i++) {
        const struct record_slot *slot = &owners->record->slots[i];
        if (!member_id_equals(slot->id, member->id))
            continue;
        ordinal = stateful_set_ordinal(owners->set->name, slot->name);
        if (!is_unwanted(owners->set, ordinal)) /* of two slots, one may be wanted or belong to another set */
            return false;
    }
    /* In a shared DNS zone, a name that was once ours may now belong to a pod of another Kubernetes cluster. */
    if (ordinal < 0)
        ordinal = ordinal_by_url(owners, member, BY_PRIVATE_NAME);
    if (!is_unwanted(owners->set, ordinal))
        return false;
    if (out_ordinal != NULL)
        *out_ordinal = ordinal;
    return true;
}

bool member_owner_may_be_scaled_down(const struct member_owners *owners, const struct member *member,
                                     int64_t *out_ordinal)
{
    int64_t ordinal = ordinal_by_url(owners, member, BY_ANY_NAME);

    if ((has_record(owners) && set_record_has_id(owners->record, member->id)) || owners->set == NULL ||
        !is_unwanted(owners->set, ordinal))
        return false;
    *out_ordinal = ordinal;
    return true;
}

static bool answers(const struct member_owners *owners, struct member_id id)
{
    return owners->view != NULL && cluster_view_find_endpoint(owners->view, owners->cluster, id) != NULL;
}

/* True if the slot's pod came up without this voter's data: with an empty volume, or with a former member's data that
 * now runs there (a restored volume backup). If the slot never recorded a member, its volume may only have been empty
 * before it joined. While that pod is not wanted it cannot update the record, so it may still hold a voter. */
static bool came_up_without(const struct member_owners *owners, int64_t ordinal, struct member_id voter)
{
    for (size_t i = 0; has_record(owners) && i < owners->record->slot_count; i++) {
        const struct record_slot *slot = &owners->record->slots[i];
        if (stateful_set_ordinal(owners->set->name, slot->name) != ordinal)
            continue;
        if (slot->is_empty)
            return member_id_is_known(slot->id) || !is_unwanted(owners->set, ordinal);
        return !member_id_equals(slot->id, voter) && answers(owners, slot->id);
    }
    return false;
}

static void insert_sorted(struct missing_voters *missing, int64_t ordinal)
{
    size_t at = missing->count++;

    for (; at > 0 && missing->ordinals[at - 1] > ordinal; at--)
        missing->ordinals[at] = missing->ordinals[at - 1];
    missing->ordinals[at] = ordinal;
}

/* Extends the wanted range by the nearest missing ordinals: first the higher ones, then the lower ones. */
static void extend_range(const struct stateful_set_facts *set, size_t needed, struct missing_voters *out)
{
    int64_t start = set->start, end = set->start + set->replicas;

    for (size_t i = 0; i < out->count && needed > 0; i++)
        if (out->ordinals[i] >= start) {
            end = out->ordinals[i] + 1;
            needed--;
        }
    for (size_t i = out->count; i > 0 && needed > 0; i--)
        if (out->ordinals[i - 1] < set->start) {
            start = out->ordinals[i - 1];
            needed--;
        }
    out->start = start;
    out->replicas = end - start;
}

/* Returns the ordinal of the pod that holds a voter, by the record or else its URL; -1 if none of our set is known. */
static int64_t ordinal_of_voter(const struct member_owners *owners, const struct record_slot *slot,
                                const char *peer_url, bool *out_is_guess)
{
    int64_t ordinal = slot != NULL ? stateful_set_ordinal(owners->set->name, slot->name)
                                   : ordinal_of_url(owners, peer_url, BY_RECORD_TOO);

    if (slot != NULL || ordinal >= 0)
        return ordinal;
    ordinal = ordinal_of_url(owners, peer_url, BY_ANY_NAME);
    *out_is_guess |= ordinal >= 0 && stateful_set_excludes(owners->set, ordinal) == TRI_YES;
    return ordinal;
}

bool member_owner_find_missing(const struct member_owners *owners, const struct member_id *voters,
                               const char (*peer_urls)[URL_BYTES], size_t voter_count, struct missing_voters *out)
{
    struct missing_voters missing = {0};
    size_t wanted = 0, count = 0;

    if (owners->set == NULL || owners->set->answer != API_FOUND || owners->set->is_deleted ||
        owners->set->replicas < 0 || voter_count > MEMBERS_MAX)
        return false;
    for (size_t i = 0; i < voter_count; i++) {
        const struct record_slot *slot = has_record(owners) ? set_record_find(owners->record, voters[i]) : NULL;
        int64_t ordinal;
        if (slot != NULL && slot->has_left) /* it left after we last read the member list */
            continue;
        count++;
        if (answers(owners, voters[i])) {
            wanted++;
            continue;
        }
        ordinal = ordinal_of_voter(owners, slot, peer_urls[i], &missing.is_guess);
        if (ordinal < 0 || came_up_without(owners, ordinal, voters[i])) /* a voter that no scale-up brings back */
            continue;
        if (ordinal >= owners->set->start && ordinal - owners->set->start < owners->set->replicas)
            wanted++;
        else
            insert_sorted(&missing, ordinal);
    }
    if (count == 0 || wanted >= quorum_size(count) || wanted + missing.count < quorum_size(count))
        return false;
    extend_range(owners->set, quorum_size(count) - wanted, &missing);
    *out = missing;
    return true;
}
