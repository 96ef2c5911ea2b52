/* One pass of `etcd-usher import-v2`: compares v2 with v3, and applies the differences. Its state is all in v3, so
 * the first pass, a pass after a crash and the last pass all work the same way. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"

/* A key that differs from its progress record. */
struct step {
    const struct import_key *key;       /* NULL = deleted in v2 */
    const struct import_record *record; /* NULL = none */
    const struct import_name *name;
    uint64_t revision; /* in v3; 0 = absent */
    enum tri is_same;
    enum import_action action;
};

struct steps {
    struct step *of;
    size_t count, capacity;
};

/* --- Finding the differences --- */
static bool add_step(struct steps *steps, const struct import_key *key, const struct import_record *record,
                     struct usher_error *err)
{
    struct step *grown = import_grow(steps->of, steps->count, &steps->capacity, sizeof *steps->of);

    if (grown == NULL)
        return usher_error_set(err, "out of memory");
    steps->of = grown;
    steps->of[steps->count++] =
        (struct step){.key = key, .record = record, .name = key != NULL ? &key->name : &record->name};
    return true;
}

/* Merges the two sorted lists. `wants_all` also includes the keys that match their progress record. */
static bool find_steps(const struct import *import, bool wants_all, struct steps *steps, struct usher_error *err)
{
    const struct import_tree *tree = &import->tree;
    const struct import_records *records = &import->records;
    size_t i = 0, k = 0;

    while (i < tree->count || k < records->count) {
        const struct import_key *key = i < tree->count ? &tree->keys[i] : NULL;
        const struct import_record *record = k < records->count ? &records->records[k] : NULL;
        int order = key == NULL ? 1 : record == NULL ? -1 : import_name_compare(&key->name, &record->name);
        i += order <= 0 ? 1 : 0;
        k += order >= 0 ? 1 : 0;
        if (!wants_all && order == 0 && key->digest == record->digest)
            continue;
        if (!add_step(steps, order <= 0 ? key : NULL, order >= 0 ? record : NULL, err))
            return false;
    }
    return true;
}

/* --- Reading v3 --- */
static bool parse_revisions(const json_t *reply, struct step *steps, size_t count, struct usher_error *err)
{
    const json_t *responses = json_object_get(reply, "responses");

    if (json_array_size(responses) != count)
        return usher_error_set(err, "etcd returned responses to %zu of the %zu requests in a transaction",
                               json_array_size(responses), count);
    for (size_t i = 0; i < count; i++) {
        const json_t *pairs = json_object_get(json_object_get(json_array_get(responses, i), "response_range"), "kvs");
        steps[i].revision = import_json_number(json_array_get(pairs, 0), "mod_revision");
    }
    return true;
}

static bool read_revisions(const struct import *import, struct steps *steps, struct usher_error *err)
{
    struct import_batch batch;
    bool is_read = true;

    import_batch_init(&batch);
    for (size_t i = 0; i < steps->count && is_read;) {
        size_t first = i;
        bool is_done;
        json_t *reply = NULL;
        for (import_batch_reset(&batch); i < steps->count && !import_batch_is_full(&batch, 0); i++)
            import_get(&batch, steps->of[i].name);
        is_read = import_commit(import, &batch, &is_done, &reply, err) &&
                  parse_revisions(reply, &steps->of[first], i - first, err);
        json_decref(reply);
    }
    import_batch_done(&batch);
    return is_read;
}

static bool compare_one(const struct import *import, struct import_batch *batch, struct step *step,
                        struct usher_error *err)
{
    bool is_same = false;

    import_batch_reset(batch);
    if (!import_if_value(batch, &import->tree, step->key, err) || !import_commit(import, batch, &is_same, NULL, err))
        return false;
    step->is_same = is_same ? TRI_YES : TRI_NO;
    return true;
}

/* Lets etcd compare the values of the steps that `wants` selects: in batches, and singly only if a batch differs. */
static bool compare_values(const struct import *import, struct steps *steps, bool (*wants)(const struct step *step),
                           struct usher_error *err)
{
    struct import_batch batch;
    bool is_read = true;

    import_batch_init(&batch);
    for (size_t i = 0; i < steps->count && is_read;) {
        size_t first = i;
        bool are_same = false;
        for (import_batch_reset(&batch); i < steps->count && is_read; i++) {
            if (!wants(&steps->of[i]))
                continue;
            if (import_batch_is_full(&batch, steps->of[i].key->value_bytes))
                break;
            is_read = import_if_value(&batch, &import->tree, steps->of[i].key, err);
        }
        is_read = is_read && (batch.count == 0 || import_commit(import, &batch, &are_same, NULL, err));
        for (size_t k = first; k < i && is_read; k++) {
            if (!wants(&steps->of[k]))
                continue;
            if (are_same)
                steps->of[k].is_same = TRI_YES;
            else
                is_read = compare_one(import, &batch, &steps->of[k], err);
        }
    }
    import_batch_done(&batch);
    return is_read;
}

/* --- Planning --- */
static enum import_action decide(const struct step *step)
{
    struct import_facts facts = {
        .is_in_v2 = step->key != NULL,
        .has_record = step->record != NULL,
        .matches_record = step->key != NULL && step->record != NULL && step->key->digest == step->record->digest,
        .is_in_v3 = step->revision > 0,
        .is_changed = step->record != NULL && step->revision > step->record->revision,
        .is_adopted = step->record != NULL && step->record->is_adopted,
        .is_same = step->is_same,
    };

    return import_decide(&facts);
}

static bool is_undecided(const struct step *step) { return decide(step) == IMPORT_UNKNOWN; }

static bool refuse_conflicts(const struct steps *steps, struct usher_error *err)
{
    struct import_key_list conflicts = {0};

    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_REFUSE)
            import_key_list_add(&conflicts, steps->of[i].name);
    return conflicts.count == 0 || import_refuse(REASON_IMPORT_OTHER_VALUE, &conflicts, err);
}

/* etcd checks a transaction's size first, so one whose comparison fails shows if the largest value fits. */
static bool try_largest(const struct import *import, const struct steps *steps, struct usher_error *err)
{
    const struct import_key *largest = NULL;
    struct import_key_list too_large = {0};
    struct import_batch batch;
    bool is_done = false, fits;

    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_WRITE &&
            (largest == NULL || steps->of[i].key->value_bytes > largest->value_bytes))
            largest = steps->of[i].key;
    if (largest == NULL)
        return true;
    import_batch_init(&batch);
    import_if_revision(&batch, &import_claim_key, INT64_MAX);
    import_put_record(&batch, &largest->name, "0123456789abcdef");
    fits = import_put_key(&batch, &import->tree, largest, 0, err) && import_commit(import, &batch, &is_done, NULL, err);
    import_batch_done(&batch);
    if (fits || (strstr(err->text, "too large") == NULL && strstr(err->text, "larger than max") == NULL))
        return fits;
    import_key_list_add(&too_large, &largest->name);
    return import_refuse(REASON_IMPORT_TOO_LARGE, &too_large, err);
}

/* A user who clears v2 before the import has completed must not lose the keys that were copied to v3. */
static bool guard_mass_deletion(const struct import *import, struct steps *steps, size_t *out_kept,
                                struct usher_error *err)
{
    struct import_key_list example = {0};
    struct import_name name = {0};
    size_t count = 0;

    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_DELETE) {
            name = *steps->of[i].name;
            count++;
        }
    if (!import_is_mass_deletion(count, import->records.count))
        return true;
    if (!import->admin->settings->writers_moved) {
        import_key_list_add(&example, &name);
        return import_refuse(REASON_IMPORT_MOST_GONE, &example, err);
    }
    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_DELETE)
            steps->of[i].action = IMPORT_LEAVE;
    *out_kept = count;
    return true;
}

static bool plan(const struct import *import, struct steps *steps, size_t *out_kept, struct usher_error *err)
{
    if (!find_steps(import, false, steps, err) || !read_revisions(import, steps, err) ||
        !compare_values(import, steps, is_undecided, err))
        return false;
    for (size_t i = 0; i < steps->count; i++)
        steps->of[i].action = decide(&steps->of[i]);
    return guard_mass_deletion(import, steps, out_kept, err) && refuse_conflicts(steps, err) &&
           try_largest(import, steps, err);
}

/* --- Writing --- */
/* Within a pass, keys that expire in the same second share a lease. */
struct leases {
    struct {
        int64_t ttl_s, id;
    } * of;
    size_t count, capacity;
};

static bool lease_for(const struct import *import, struct leases *leases, int64_t ttl_s, int64_t *out_id,
                      struct usher_error *err)
{
    const struct world *world = import->admin->world;
    int64_t passed_s = (world_now_ms(world) - import->tree.read_at_ms) / 1000;
    void *grown;

    *out_id = 0;
    if (ttl_s == 0)
        return true;
    for (size_t i = 0; i < leases->count; i++)
        if (leases->of[i].ttl_s == ttl_s) {
            *out_id = leases->of[i].id;
            return true;
        }
    grown = import_grow(leases->of, leases->count, &leases->capacity, sizeof *leases->of);
    if (grown == NULL)
        return usher_error_set(err, "out of memory");
    leases->of = grown;
    if (!import_grant(import, ttl_s - passed_s, out_id, err))
        return false;
    leases->of[leases->count].ttl_s = ttl_s;
    leases->of[leases->count++].id = *out_id;
    return true;
}

static bool add_to_batch(const struct import *import, struct import_batch *batch, struct leases *leases,
                         const struct step *step, struct usher_error *err)
{
    char text[sizeof "0123456789abcdef" IMPORT_ADOPTED];
    int64_t lease = 0;

    snprintf(text, sizeof text, "%016" PRIx64 "%s", step->key != NULL ? step->key->digest : 0,
             step->action == IMPORT_ADOPT ? IMPORT_ADOPTED : "");
    if (step->action == IMPORT_WRITE && !lease_for(import, leases, step->key->ttl_s, &lease, err))
        return false;
    import_if_revision(batch, step->name, step->revision);
    if (step->action == IMPORT_WRITE && !import_put_key(batch, &import->tree, step->key, lease, err))
        return false;
    if (step->action == IMPORT_DELETE)
        import_delete(batch, false, step->name);
    if (step->key != NULL)
        import_put_record(batch, step->name, text);
    else
        import_delete(batch, true, step->name);
    batch->count++;
    return true;
}

/* Writes the claim key. All other writes are conditional on its revision. */
static bool claim(struct import *import, const char *flags, bool *out_is_done, struct usher_error *err)
{
    const struct import_pair key = {.name = import_claim_key, .value = flags, .value_bytes = strlen(flags)};
    struct import_batch batch;
    json_t *reply = NULL;
    bool is_sent;

    import_batch_init(&batch);
    import_if_revision(&batch, &key.name, import->records.claim_revision);
    import_put(&batch, &key, 0);
    is_sent = import_commit(import, &batch, out_is_done, &reply, err);
    if (is_sent && *out_is_done)
        import->claim = import_json_number(json_object_get(reply, "header"), "revision");
    json_decref(reply);
    import_batch_done(&batch);
    return is_sent;
}

static void count_step(struct import_counts *counts, const struct step *step)
{
    counts->written += step->action == IMPORT_WRITE ? 1 : 0;
    counts->adopted += step->action == IMPORT_ADOPT ? 1 : 0;
    counts->deleted += step->action == IMPORT_DELETE ? 1 : 0;
    counts->kept_for_v3 += step->action == IMPORT_FORGET && step->revision > 0 ? 1 : 0;
}

static bool apply_steps(struct import *import, const struct steps *steps, struct import_counts *counts,
                        struct usher_error *err)
{
    struct leases leases = {0};
    struct import_batch batch;
    bool is_done = true, is_sent = true;

    import_batch_init(&batch);
    for (size_t i = 0; i < steps->count && is_sent && is_done;) {
        size_t first = i;
        import_batch_reset(&batch);
        import_if_revision(&batch, &import_claim_key, import->claim);
        for (; i < steps->count && is_sent; i++) {
            const struct step *step = &steps->of[i];
            if (import_batch_is_full(&batch, step->key != NULL ? step->key->value_bytes : 0))
                break;
            if (step->action != IMPORT_LEAVE)
                is_sent = add_to_batch(import, &batch, &leases, step, err);
        }
        is_sent = is_sent && (batch.count == 0 || import_commit(import, &batch, &is_done, NULL, err));
        for (size_t k = first; k < i && is_sent && is_done; k++)
            count_step(counts, &steps->of[k]);
    }
    import_batch_done(&batch);
    free(leases.of);
    counts->has_conflict = !is_done;
    return is_sent;
}

/* Returns true if this run may act on the progress records that it has read. */
static bool check_claim(struct import *import, const char *flags, struct import_counts *counts, struct usher_error *err)
{
    uint64_t claim_revision = import->records.claim_revision;
    bool is_done = true;

    if (claim_revision != 0 && strcmp(import->records.flags, flags) != 0) {
        usher_error_set(err, "an import with different flags is in progress; nothing was written");
        usher_error_seen(err, "etcd-usher import-v2%.1000s", import->records.flags);
        usher_error_next(err, "finish that import first, or resume it with the same flags");
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    counts->is_taken_over = import->claim != 0 && claim_revision != import->claim;
    if (import->claim != 0 || claim_revision == 0 || import->admin->settings->is_dry_run)
        return !counts->is_taken_over;
    counts->has_conflict = claim(import, flags, &is_done, err); /* what was read before the claim may be outdated */
    return false;
}

static bool write_all(struct import *import, const char *flags, const struct steps *steps, struct import_counts *counts,
                      struct usher_error *err)
{
    bool is_claimed = true;

    if (steps->count == 0)
        return true;
    if (import->claim == 0 && !claim(import, flags, &is_claimed, err))
        return false;
    counts->has_conflict = !is_claimed;
    return !is_claimed || apply_steps(import, steps, counts, err);
}

/* While this run follows changes, only it writes progress records. So it can read them first, and need not copy the
 * unchanged values to disk in every pass. The final comparison needs all values. */
static bool read_tree_and_records(struct import *import, struct usher_error *err)
{
    if (import->claim != 0 && !import->admin->settings->writers_moved)
        return import_read_records(import, err) && import_read_tree(import, true, err);
    return import_read_tree(import, false, err) && import_read_records(import, err);
}

bool import_pass(struct import *import, const char *flags, struct import_counts *out_counts, struct usher_error *err)
{
    const struct world *world = import->admin->world;
    int64_t began_ms = world_now_ms(world);
    struct steps steps = {0};
    bool is_done;

    *out_counts = (struct import_counts){0};
    if (!read_tree_and_records(import, err))
        return false;
    out_counts->wanted = import->tree.count;
    if (import->claim == 0 && import->records.claim_revision == 0 && !import_read_completed(import, flags, err))
        return false;
    /* Without the progress records, a key that a v3 client deleted would look as if it had never been copied. */
    if (import->completed_index != 0)
        return true;
    if (!check_claim(import, flags, out_counts, err))
        return out_counts->has_conflict || out_counts->is_taken_over;
    is_done = plan(import, &steps, &out_counts->kept, err);
    for (size_t i = 0; i < steps.count && is_done && import->admin->settings->is_dry_run; i++)
        count_step(out_counts, &steps.of[i]);
    if (is_done && !import->admin->settings->is_dry_run)
        is_done = write_all(import, flags, &steps, out_counts, err);
    free(steps.of);
    out_counts->took_ms = world_now_ms(world) - began_ms;
    return is_done;
}

/* --- Completion --- */
static bool is_wanted(const struct step *step) { return step->key != NULL; }

bool import_verify(struct import *import, struct import_counts *out_counts, struct usher_error *err)
{
    struct steps steps = {0};
    struct import_key_list wrong = {0};
    bool is_read = import_read_records(import, err) && find_steps(import, true, &steps, err) &&
                   compare_values(import, &steps, is_wanted, err) && read_revisions(import, &steps, err);

    *out_counts = (struct import_counts){.wanted = import->tree.count};
    for (size_t i = 0; i < steps.count && is_read; i++) {
        const struct step *step = &steps.of[i];
        if (step->key == NULL)
            continue;
        if (step->is_same != TRI_NO)
            out_counts->same++;
        else if (step->record != NULL && (step->revision == 0 || step->revision > step->record->revision))
            out_counts->changed_in_v3++;
        else
            import_key_list_add(&wrong, step->name);
    }
    is_read = is_read && (wrong.count == 0 || import_refuse(REASON_IMPORT_OTHER_VALUE, &wrong, err));
    free(steps.of);
    return is_read;
}

bool import_end(const struct import *import, const char *flags, bool *out_is_done, struct usher_error *err)
{
    const struct import_tree *tree = &import->tree;
    char key[IMPORT_COMPLETED_KEY_BYTES], index[24];
    struct import_batch batch;
    bool is_sent;

    import_completed_key(flags, key);
    snprintf(index, sizeof index, "%" PRIu64,
             tree->last_write_index > tree->index ? tree->last_write_index : tree->index);
    import_batch_init(&batch);
    import_if_revision(&batch, &import_claim_key, import->claim);
    import_delete_records(&batch);
    import_put(&batch, &(struct import_pair){.name = {key, strlen(key)}, .value = index, .value_bytes = strlen(index)},
               0);
    is_sent = import_commit(import, &batch, out_is_done, NULL, err);
    import_batch_done(&batch);
    return is_sent;
}

bool import_holds_claim(const struct import *import)
{
    struct import_batch batch;
    bool is_ours = true;

    import_batch_init(&batch);
    import_if_revision(&batch, &import_claim_key, import->claim);
    if (!import_commit(import, &batch, &is_ours, NULL, &(struct usher_error){0}))
        is_ours = true; /* a failed call does not show that the claim was lost */
    import_batch_done(&batch);
    return is_ours;
}
