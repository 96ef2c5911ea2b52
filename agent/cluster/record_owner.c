#include "usher/cluster/record_owner.h"

#include <string.h>

enum part { PART_NAMESPACE, PART_RECORD_UID, PART_SET_UID };

/* Returns one part of NAMESPACE/CONFIGMAP_UID/STATEFULSET_UID. A missing part is empty. */
static struct url_span part_of(const char *owner, enum part part)
{
    for (int i = 0; i < (int)part; i++) {
        owner += strcspn(owner, "/");
        owner += owner[0] == '/' ? 1 : 0;
    }
    return (struct url_span){.start = owner, .length = strcspn(owner, "/")};
}

static bool has_same(const char *a, const char *b, enum part part)
{
    struct url_span left = part_of(a, part), right = part_of(b, part);

    return left.length == right.length && memcmp(left.start, right.start, left.length) == 0;
}

static bool names_place(const char *owner, const char *place)
{
    return place[0] != '\0' && has_same(owner, place, PART_NAMESPACE) && has_same(owner, place, PART_RECORD_UID);
}

/* A process never changes its Kubernetes cluster, so an owner that it has accepted remains ours. */
static bool is_ours_by_record_uid(const struct record_ownership *found, const struct record_ownership *before)
{
    return names_place(found->owner, found->place) || names_place(found->owner, before->accepted);
}

static bool has_member(const struct set_record *record)
{
    for (size_t i = 0; i < record->slot_count; i++)
        if (member_id_is_known(record->slots[i].id) && !record->slots[i].has_left)
            return true;
    return false;
}

bool record_owner_needs_evidence(const struct set_record *record, const struct record_ownership *before)
{
    const struct record_ownership *found = &record->ownership;

    if (found->place[0] == '\0' || (record->state == RECORD_EMPTY && !has_member(record)))
        return false;
    return found->owner[0] == '\0' ? has_member(record) : !is_ours_by_record_uid(found, before);
}

static enum ownership weigh(const struct set_record *record, const struct owner_evidence *evidence)
{
    const struct record_ownership *found = &record->ownership;
    bool has_set = evidence->set.answer == API_FOUND, has_data = cluster_id_equals(evidence->data, record->cluster);

    if (found->owner[0] != '\0') /* the ConfigMap was recreated, or copied together with the StatefulSet */
        return has_set && has_same(found->owner, found->place, PART_NAMESPACE) &&
                       url_span_is(part_of(found->owner, PART_SET_UID), evidence->set.uid)
                   ? OWNERSHIP_OURS
                   : OWNERSHIP_FOREIGN;
    /* No pod of a copy becomes ready, because each of them waits for this same proof. */
    if ((has_set && evidence->set.ready > 0) || (has_data && evidence->etcd_runs))
        return OWNERSHIP_OURS;
    return has_data ? OWNERSHIP_PRESUMED : OWNERSHIP_UNPROVEN;
}

/* Keeps only what a message and the permit forget= need. */
static void withhold(struct set_record *record)
{
    struct record_ownership ownership = record->ownership;
    uint64_t min_revision = record->restore.min_revision;
    struct permit forget = {0};
    const struct permit *granted = record_owner_find_forget(record, &record->permits);
    char version[sizeof record->version];

    if (granted != NULL)
        forget = *granted;
    memcpy(version, record->version, sizeof version);
    memset(record, 0, sizeof *record);
    record->state = RECORD_UNREADABLE;
    record->ownership = ownership;
    record->restore.min_revision = min_revision;
    record->permits.permits[0] = forget;
    record->permits.count = granted != NULL ? 1 : 0;
    memcpy(record->version, version, sizeof version);
}

/* Without a UID of our StatefulSet, the stored one stays: it may be right, and a wrong one matches nothing. */
static void name_us(struct record_ownership *ownership)
{
    struct url_span stored = part_of(ownership->owner, PART_SET_UID);
    size_t length = strlen(ownership->place);
    char owner[OWNER_BYTES];

    memcpy(owner, ownership->place, length + 1);
    if (ownership->set_uid[0] != '\0')
        stored = (struct url_span){.start = ownership->set_uid, .length = strlen(ownership->set_uid)};
    else if (!names_place(ownership->owner, ownership->place))
        stored.length = 0;
    if (stored.length > 0) {
        owner[length] = '/';
        (void)url_span_copy(stored, owner + length + 1, sizeof owner - length - 1);
    }
    ownership->is_outdated = strcmp(owner, ownership->owner) != 0;
    memcpy(ownership->owner, owner, strlen(owner) + 1);
}

void record_owner_judge(struct set_record *record, const struct record_ownership *before,
                        const struct owner_evidence *evidence)
{
    struct record_ownership *ownership = &record->ownership;

    if (ownership->place[0] == '\0')
        return;
    ownership->verdict = record_owner_needs_evidence(record, before) ? weigh(record, evidence) : OWNERSHIP_OURS;
    memcpy(ownership->set_uid, evidence->set.answer == API_FOUND ? evidence->set.uid : before->set_uid, UID_BYTES);
    memcpy(ownership->accepted, ownership->verdict == OWNERSHIP_OURS ? ownership->place : before->accepted,
           sizeof ownership->accepted);
    ownership->cluster = record->cluster;
    memcpy(ownership->nonce, record->claim.nonce, sizeof ownership->nonce);
    if (record_is_withheld(record))
        withhold(record);
    else
        name_us(ownership);
}

bool record_is_withheld(const struct set_record *record)
{
    return record->ownership.verdict == OWNERSHIP_FOREIGN || record->ownership.verdict == OWNERSHIP_UNPROVEN;
}

bool record_owner_may_act(const struct set_record *record)
{
    return !record_is_withheld(record) && record->ownership.verdict != OWNERSHIP_PRESUMED;
}

enum reason record_owner_reason(const struct set_record *record)
{
    return record->ownership.verdict == OWNERSHIP_FOREIGN ? REASON_FOREIGN_RECORD : REASON_OWNER_UNPROVEN;
}

const struct permit *record_owner_find_forget(const struct set_record *record, const struct permit_list *permits)
{
    const struct record_ownership *ownership = &record->ownership;

    return permit_find(permits, PERMIT_FORGET, ownership->cluster.value,
                       cluster_id_is_known(ownership->cluster) ? NULL : ownership->nonce);
}

/* Returns the label before "svc", as in POD.SERVICE.NAMESPACE.svc.cluster.local. Empty for any other host. */
static struct url_span namespace_of(struct url_span host)
{
    struct url_span previous = {0};

    for (size_t at = 0, labels = 0; at < host.length; labels++) {
        struct url_span label = {.start = host.start + at};
        while (at + label.length < host.length && label.start[label.length] != '.')
            label.length++;
        if (labels >= 2 && url_span_is(label, "svc"))
            return previous;
        previous = label;
        at += label.length + 1;
    }
    return (struct url_span){0};
}

bool record_owner_urls_are_copied(const struct set_record *record, const struct url_list *urls)
{
    struct url_span ours = part_of(record->ownership.place, PART_NAMESPACE);

    for (size_t i = 0; i < urls->count && ours.length > 0; i++) {
        struct url_span named = namespace_of(url_split(urls->url[i]).host);
        if (named.length > 0 && (named.length != ours.length || memcmp(named.start, ours.start, ours.length) != 0))
            return true;
    }
    return false;
}
