#include "fold_plan.h"

#include <inttypes.h>
#include <string.h>

#include "usher/util/deadline.h"

enum { POLL_MS = 100 };

struct summary {
    uint64_t key[2]; /* half of its SHA-256: clients choose the keys, and must not be able to make two collide */
    struct record_place place;
    uint64_t create_revision, version, lease;
    uint32_t bytes, is_delete;
};
_Static_assert(sizeof(struct summary) <= SORT_ITEM_BYTES_MAX, "a summary must fit the sort");

static int compare_numbers(uint64_t a, uint64_t b) { return (a > b) - (a < b); }

static int compare_places(const void *first, const void *second)
{
    const struct record_place *a = first, *b = second;

    return a->revision != b->revision ? compare_numbers(a->revision, b->revision)
                                      : compare_numbers(a->position, b->position);
}

static int compare_summaries(const void *first, const void *second)
{
    const struct summary *a = first, *b = second;

    if (a->key[0] != b->key[0])
        return compare_numbers(a->key[0], b->key[0]);
    return a->key[1] != b->key[1] ? compare_numbers(a->key[1], b->key[1]) : compare_places(&a->place, &b->place);
}

static int compare_leases(const void *a, const void *b)
{
    return compare_numbers(((const struct lease_note *)a)->id, ((const struct lease_note *)b)->id);
}

bool fold_plan_open(struct fold_plan *plan, const struct fold_request *request, uint64_t base_revision,
                    struct usher_error *err)
{
    plan->request = request;
    plan->base_revision = base_revision;
    plan->last = (struct record_place){base_revision, UINT64_MAX};
    plan->sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
    plan->digest = EVP_MD_CTX_new();
    if (plan->sha256 == NULL || plan->digest == NULL)
        return usher_error_set(err, "out of memory");
    return disk_sort_open(&plan->summaries, request->out_path, sizeof(struct summary), compare_summaries, err) &&
           disk_sort_open(&plan->live, request->out_path, sizeof(struct record_place), compare_places, err) &&
           disk_sort_open(&plan->leases, request->out_path, sizeof(struct lease_note), compare_leases, err);
}

void fold_plan_close(struct fold_plan *plan)
{
    disk_sort_close(&plan->summaries);
    disk_sort_close(&plan->live);
    disk_sort_close(&plan->leases);
    EVP_MD_CTX_free(plan->digest);
    EVP_MD_free(plan->sha256);
}

bool fold_plan_poll(struct fold_plan *plan, struct usher_error *err)
{
    const struct history_cancel *cancel = &plan->request->cancel;

    if (cancel->is_over == NULL || monotonic_ms() < plan->poll_at_ms)
        return true;
    plan->poll_at_ms = monotonic_ms() + POLL_MS;
    return !cancel->is_over(cancel->self, err);
}

/* `revision` is the first that cannot be trusted. */
static bool refuse(const struct fold_plan *plan, uint64_t revision, const char *finding, struct usher_error *err)
{
    usher_error_set(err, "the changes do not continue the snapshot of revision %" PRIu64, plan->base_revision);
    usher_error_seen(err, "revision %" PRIu64 " %s", revision, finding);
    return usher_error_next(err,
                            "use another snapshot, or this one without the later changes (--to-revision=%" PRIu64 ")",
                            plan->base_revision);
}

/* Every revision has at least one change, so those after the base must be consecutive. */
static bool follow(struct fold_plan *plan, struct record_place place, struct usher_error *err)
{
    if (compare_places(&place, &plan->last) <= 0 || place.revision > plan->request->revision)
        return refuse(plan, place.revision, "is repeated or out of order", err);
    if (place.revision > plan->last.revision + 1)
        return refuse(plan, plan->last.revision + 1, "is missing", err);
    plan->last = place;
    return true;
}

bool fold_plan_add(struct fold_plan *plan, const struct change *change, bool is_later, struct usher_error *err)
{
    struct summary summary = {.place = {change->revision, change->position},
                              .create_revision = change->create_revision,
                              .version = change->version,
                              .lease = (uint64_t)change->lease,
                              .bytes = (uint32_t)change->record.bytes,
                              .is_delete = change->is_delete};
    uint8_t digest[EVP_MAX_MD_SIZE];

    if (is_later && !follow(plan, summary.place, err))
        return false;
    if (EVP_DigestInit_ex(plan->digest, plan->sha256, NULL) != 1 ||
        EVP_DigestUpdate(plan->digest, change->key.at, change->key.bytes) != 1 ||
        EVP_DigestFinal_ex(plan->digest, digest, NULL) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 of a key");
    memcpy(summary.key, digest, sizeof summary.key);
    return fold_plan_poll(plan, err) && disk_sort_add(&plan->summaries, &summary, err);
}

bool fold_plan_add_lease(struct fold_plan *plan, struct lease_note lease, struct usher_error *err)
{
    return fold_plan_poll(plan, err) && disk_sort_add(&plan->leases, &lease, err);
}

/* `before` is the key's previous record. It is a delete also if there is none. */
static bool continues(const struct summary *before, const struct summary *change)
{
    if (change->is_delete)
        return !before->is_delete;
    if (before->is_delete)
        return change->version == 1 && change->create_revision == change->place.revision;
    return change->version == before->version + 1 && change->create_revision == before->create_revision;
}

static bool keep(struct fold_plan *plan, const struct summary *put, struct usher_error *err)
{
    plan->live_bytes += put->bytes;
    return disk_sort_add(&plan->live, &put->place, err) &&
           (put->lease == 0 || fold_plan_add_lease(plan, (struct lease_note){.id = put->lease, .is_kept = true}, err));
}

/* Consumes the summaries of the next key. Lowers *broken to the revision of each change that breaks its chain. */
static bool fold_key(struct fold_plan *plan, uint64_t *broken, struct usher_error *err)
{
    const struct summary *next = disk_sort_peek(&plan->summaries);
    struct summary last = {.key = {next->key[0], next->key[1]}, .is_delete = true};

    while (next != NULL && memcmp(next->key, last.key, sizeof last.key) == 0) {
        if (next->place.revision > plan->base_revision && next->place.revision < *broken && !continues(&last, next))
            *broken = next->place.revision;
        last = *next;
        if (!fold_plan_poll(plan, err) || !disk_sort_pop(&plan->summaries, err))
            return false;
        next = disk_sort_peek(&plan->summaries);
    }
    return last.is_delete || keep(plan, &last, err);
}

bool fold_plan_finish(struct fold_plan *plan, struct usher_error *err)
{
    uint64_t broken = UINT64_MAX;

    if (plan->last.revision < plan->request->revision)
        return refuse(plan, plan->last.revision + 1, "is missing", err);
    if (!disk_sort_finish(&plan->summaries, err))
        return false;
    while (disk_sort_peek(&plan->summaries) != NULL)
        if (!fold_key(plan, &broken, err))
            return false;
    if (broken != UINT64_MAX)
        return refuse(plan, broken,
                      "contradicts the history of its key, so an earlier change is missing or from another cluster",
                      err);
    disk_sort_close(&plan->summaries);
    return disk_sort_finish(&plan->live, err) && disk_sort_finish(&plan->leases, err);
}
