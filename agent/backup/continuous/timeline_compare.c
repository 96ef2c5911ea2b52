/* A cluster that starts from older volumes keeps its ID, and gives the same revisions to other changes. Names cannot
 * show that, so the files that share a revision are compared. */
#include "timeline_parts.h"
#include "usher/backup/fold/snapshot_history.h"
#include "usher/cluster/fnv1a.h"

/* A snapshot may have lost the deletes of its compacted revision, and any put that one of those undid. */
struct digest {
    uint64_t compacted;
    uint64_t sum, compacted_sum; /* of the later revisions, and of that one */
    bool has_compacted_delete;
};

static bool add_change(void *self, const struct change *change, struct usher_error *err)
{
    struct digest *digest = self;
    uint64_t hash = fnv1a(fnv1a_mix(FNV1A_INITIAL, change->revision), change->key.at, change->key.bytes);

    (void)err;
    hash = fnv1a_mix(fnv1a_mix(fnv1a_mix(hash, change->key.bytes), change->version), (uint64_t)change->lease);
    hash = fnv1a(hash, change->value.at, change->value.bytes);
    if (change->revision > digest->compacted)
        digest->sum += hash;
    else if (change->is_delete)
        digest->has_compacted_delete = true;
    else
        digest->compacted_sum += hash;
    return true;
}

static bool agrees(const struct digest *segment, const struct digest *other)
{
    return segment->sum == other->sum &&
           (segment->has_compacted_delete || segment->compacted_sum == other->compacted_sum);
}

/* Compares a segment with `other`, or with the base if that is NULL. */
static bool compare(struct backup *backup, struct timeline_segment *segment, struct timeline_segment *other,
                    uint64_t first, uint64_t last, struct usher_error *err)
{
    struct digest ours = {.compacted = other != NULL ? 0 : backup->copied->compacted}, theirs = ours;
    const struct change_sink our_sink = {&ours, add_change, NULL}, their_sink = {&theirs, add_change, NULL};
    struct store_result *result = &backup->request.store->result;
    struct usher_error why = {0};

    if (backup_read_segment(backup, segment, first, last, &our_sink, &why) &&
        (other != NULL ? backup_read_segment(backup, other, first, last, &their_sink, &why)
                       : snapshot_history_replay(backup->path, first, last, &their_sink, &why)))
        return agrees(&ours, &theirs) || backup_refuse_histories(backup, segment, other, NULL, err);
    /* After a key rotation, the restore may need only files that have the new key. */
    if (result->reason == REASON_STORE_KEY_MISSING || result->reason == REASON_STORE_KEY_WRONG) {
        message_quote(&why.message, backup->result.skipped, sizeof backup->result.skipped);
        result->reason = REASON_STORE_UNREADABLE; /* of any later failure */
        return true;
    }
    if (err != NULL)
        *err = why;
    return false;
}

bool backup_check_one_history(struct backup *backup, struct usher_error *err)
{
    const struct timeline_snapshot *base = backup->copied, *rival = timeline_went_back(&backup->timeline, base);
    uint64_t target = backup->goal.revision, joint = base->revision < target ? base->revision : target;
    struct timeline_chain chain = {.cluster = base->name.cluster, .reached = joint - 1};
    struct timeline_segment *segment = timeline_chain_next(&backup->timeline, &chain);

    if (rival != NULL)
        return backup_refuse_histories(backup, NULL, NULL, rival, err);
    for (struct timeline_overlap overlap = {0}; timeline_next_overlap(&backup->timeline, base, target, &overlap);)
        if (!compare(backup, overlap.one, overlap.other, overlap.other->first, overlap.last, err))
            return false;
    return segment == NULL || backup->path[0] == '\0' ||
           compare(backup, segment, NULL, segment->first > base->compacted ? segment->first : base->compacted, joint,
                   err);
}
