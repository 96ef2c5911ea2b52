/* One pass of `etcd-usher import-v2`: compares v2 with v3, and applies the differences. Its state is all in v3, so
 * the first pass, a pass after a crash and the last pass all work the same way. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/util/text_parts.h"

/* A key that differs from its progress record. */
struct step {
    const struct import_key *key;   /* NULL = deleted in v2 */
    const struct import_note *note; /* NULL = none */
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
static bool add_step(struct steps *steps, const struct import_key *key, const struct import_note *note,
                     struct usher_error *err)
{
    struct step *grown = import_grow(steps->of, steps->count, &steps->capacity, sizeof *steps->of);

    if (grown == NULL)
        return usher_error_set(err, "out of memory");
    steps->of = grown;
    steps->of[steps->count++] = (struct step){.key = key, .note = note, .name = key != NULL ? &key->name : &note->name};
    return true;
}

/* Merges the two sorted lists. `wants_all` also includes the keys that match their progress record. */
static bool find_steps(const struct import *import, bool wants_all, struct steps *steps, struct usher_error *err)
{
    const struct import_tree *tree = &import->tree;
    const struct import_notes *notes = &import->notes;
    size_t i = 0, k = 0;

    while (i < tree->count || k < notes->count) {
        const struct import_key *key = i < tree->count ? &tree->keys[i] : NULL;
        const struct import_note *note = k < notes->count ? &notes->notes[k] : NULL;
        int order = key == NULL ? 1 : note == NULL ? -1 : import_name_compare(&key->name, &note->name);
        i += order <= 0 ? 1 : 0;
        k += order >= 0 ? 1 : 0;
        if (!wants_all && order == 0 && key->digest == note->digest)
            continue;
        if (!add_step(steps, order <= 0 ? key : NULL, order >= 0 ? note : NULL, err))
            return false;
    }
    return true;
}

/* --- Reading v3 --- */
static bool take_revisions(const json_t *reply, struct step *steps, size_t count, struct usher_error *err)
{
    const json_t *responses = json_object_get(reply, "responses");

    if (json_array_size(responses) != count)
        return usher_error_set(err, "etcd returned responses to %zu of the %zu requests in a transaction",
                               json_array_size(responses), count);
    for (size_t i = 0; i < count; i++) {
        const json_t *found = json_object_get(json_object_get(json_array_get(responses, i), "response_range"), "kvs");
        const char *revision = json_string_value(json_object_get(json_array_get(found, 0), "mod_revision"));
        steps[i].revision = revision != NULL ? strtoull(revision, NULL, 10) : 0;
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
        is_read = import_run(import, &batch, &is_done, &reply, err) &&
                  take_revisions(reply, &steps->of[first], i - first, err);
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
    if (!import_if_value(batch, &import->tree, step->key, err) || !import_run(import, batch, &is_same, NULL, err))
        return false;
    step->is_same = is_same ? TRI_YES : TRI_NO;
    return true;
}

/* Lets etcd compare the values of the steps that `wants` selects: in batches, and one by one only if a batch has a
 * difference. */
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
        is_read = is_read && (batch.count == 0 || import_run(import, &batch, &are_same, NULL, err));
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
        .is_wanted = step->key != NULL,
        .has_note = step->note != NULL,
        .is_noted = step->key != NULL && step->note != NULL && step->key->digest == step->note->digest,
        .is_there = step->revision > 0,
        .is_changed = step->note != NULL && step->revision > step->note->revision,
        .is_adopted = step->note != NULL && step->note->is_adopted,
        .is_same = step->is_same,
    };

    return import_decide(&facts);
}

static bool is_undecided(const struct step *step) { return decide(step) == IMPORT_UNKNOWN; }

static bool refuse_others(const struct steps *steps, struct usher_error *err)
{
    struct import_name names[IMPORT_NAMES_SHOWN] = {{0}};
    size_t count = 0;

    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_REFUSE) {
            if (count < sizeof names / sizeof names[0])
                names[count] = *steps->of[i].name;
            count++;
        }
    return count == 0 || import_refuse(REASON_IMPORT_OTHER_VALUE, names, count, err);
}

/* etcd checks a request's size before its comparisons, so a transaction whose comparison never holds shows whether the
 * largest value fits. */
static bool try_largest(const struct import *import, const struct steps *steps, struct usher_error *err)
{
    const struct import_name place = {IMPORT_PLACE, strlen(IMPORT_PLACE)};
    const struct import_key *largest = NULL;
    struct import_batch batch;
    bool is_done = false, fits;

    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_WRITE &&
            (largest == NULL || steps->of[i].key->value_bytes > largest->value_bytes))
            largest = steps->of[i].key;
    if (largest == NULL)
        return true;
    import_batch_init(&batch);
    import_if_revision(&batch, false, &place, INT64_MAX);
    import_put_note(&batch, &largest->name, "0123456789abcdef");
    fits = import_put_key(&batch, &import->tree, largest, 0, err) && import_run(import, &batch, &is_done, NULL, err);
    import_batch_done(&batch);
    if (fits || (strstr(err->text, "too large") == NULL && strstr(err->text, "larger than max") == NULL))
        return fits;
    return import_refuse(REASON_IMPORT_TOO_LARGE, &largest->name, 1, err);
}

/* A user who clears v2 before the import has completed must not lose the keys that were copied to v3. */
static bool spare_most(const struct import *import, struct steps *steps, size_t *out_kept, struct usher_error *err)
{
    struct import_name name = {0};
    size_t count = 0;

    for (size_t i = 0; i < steps->count; i++)
        if (steps->of[i].action == IMPORT_DELETE) {
            name = *steps->of[i].name;
            count++;
        }
    if (!import_is_clearance(count, import->notes.count))
        return true;
    if (!import->order->settings->writers_moved)
        return import_refuse(REASON_IMPORT_MOST_GONE, &name, 1, err);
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
    return spare_most(import, steps, out_kept, err) && refuse_others(steps, err) && try_largest(import, steps, err);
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
    const struct world *world = import->order->world;
    int64_t passed_s = (world->now_ms(world->self) - import->tree.read_at_ms) / 1000;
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
    import_if_revision(batch, false, step->name, step->revision);
    if (step->action == IMPORT_WRITE && !import_put_key(batch, &import->tree, step->key, lease, err))
        return false;
    if (step->action == IMPORT_DELETE)
        import_delete(batch, false, step->name);
    if (step->key != NULL)
        import_put_note(batch, step->name, text);
    else
        import_delete(batch, true, step->name);
    batch->count++;
    return true;
}

/* Writes the claim key. All other writes are conditional on its revision. */
static bool claim(struct import *import, const char *how, bool *out_is_done, struct usher_error *err)
{
    const struct import_pair key = {
        .name = {IMPORT_PLACE, strlen(IMPORT_PLACE)}, .value = how, .value_bytes = strlen(how)};
    struct import_batch batch;
    json_t *reply = NULL;
    const char *revision;
    bool is_run;

    import_batch_init(&batch);
    import_if_revision(&batch, false, &key.name, import->notes.begun);
    import_put(&batch, &key, 0);
    is_run = import_run(import, &batch, out_is_done, &reply, err);
    revision = json_string_value(json_object_get(json_object_get(reply, "header"), "revision"));
    if (is_run && *out_is_done && revision != NULL)
        import->claim = strtoull(revision, NULL, 10);
    json_decref(reply);
    import_batch_done(&batch);
    return is_run;
}

static void count_step(struct import_counts *counts, const struct step *step)
{
    counts->written += step->action == IMPORT_WRITE ? 1 : 0;
    counts->adopted += step->action == IMPORT_ADOPT ? 1 : 0;
    counts->deleted += step->action == IMPORT_DELETE ? 1 : 0;
    counts->theirs_kept += step->action == IMPORT_FORGET && step->revision > 0 ? 1 : 0;
}

static bool carry_out(struct import *import, const struct steps *steps, struct import_counts *counts,
                      struct usher_error *err)
{
    const struct import_name place = {IMPORT_PLACE, strlen(IMPORT_PLACE)};
    struct leases leases = {0};
    struct import_batch batch;
    bool is_done = true, is_run = true;

    import_batch_init(&batch);
    for (size_t i = 0; i < steps->count && is_run && is_done;) {
        size_t first = i;
        import_batch_reset(&batch);
        import_if_revision(&batch, false, &place, import->claim);
        for (; i < steps->count && is_run; i++) {
            const struct step *step = &steps->of[i];
            if (import_batch_is_full(&batch, step->key != NULL ? step->key->value_bytes : 0))
                break;
            if (step->action != IMPORT_LEAVE)
                is_run = add_to_batch(import, &batch, &leases, step, err);
        }
        is_run = is_run && (batch.count == 0 || import_run(import, &batch, &is_done, NULL, err));
        for (size_t k = first; k < i && is_run && is_done; k++)
            count_step(counts, &steps->of[k]);
    }
    import_batch_done(&batch);
    free(leases.of);
    counts->is_disturbed = !is_done;
    return is_run;
}

/* Returns true if this run may act on the progress records that it has read. */
static bool may_go_on(struct import *import, const char *how, struct import_counts *counts, struct usher_error *err)
{
    uint64_t begun = import->notes.begun;
    bool is_done = true;

    if (begun != 0 && strcmp(import->notes.how, how) != 0) {
        usher_error_set(err,
                        "an import with different flags is in progress; nothing was written" TEXT_SEEN
                        "etcd-usher import-v2%.1000s" TEXT_NEXT
                        "finish that import first, or resume it with the same flags",
                        import->notes.how);
        err->exit = USHER_EXIT_REFUSED;
        return false;
    }
    counts->is_taken_over = import->claim != 0 && begun != import->claim;
    if (import->claim != 0 || begun == 0 || import->order->settings->is_dry_run)
        return !counts->is_taken_over;
    counts->is_disturbed = claim(import, how, &is_done, err); /* what was read before the claim may be outdated */
    return false;
}

static bool write_all(struct import *import, const char *how, const struct steps *steps, struct import_counts *counts,
                      struct usher_error *err)
{
    bool is_claimed = true;

    if (steps->count == 0)
        return true;
    if (import->claim == 0 && !claim(import, how, &is_claimed, err))
        return false;
    counts->is_disturbed = !is_claimed;
    return !is_claimed || carry_out(import, steps, counts, err);
}

/* While this run follows changes, only it writes progress records. So it can read them first, and need not copy the
 * unchanged values to disk in every pass. The final comparison needs all values. */
static bool read_tree_and_notes(struct import *import, struct usher_error *err)
{
    if (import->claim != 0 && !import->order->settings->writers_moved)
        return import_read_notes(import, err) && import_read_tree(import, true, err);
    return import_read_tree(import, false, err) && import_read_notes(import, err);
}

bool import_pass(struct import *import, const char *how, struct import_counts *out_counts, struct usher_error *err)
{
    const struct world *world = import->order->world;
    int64_t began_ms = world->now_ms(world->self);
    struct steps steps = {0};
    bool is_done;

    *out_counts = (struct import_counts){0};
    if (!read_tree_and_notes(import, err))
        return false;
    out_counts->wanted = import->tree.count;
    if (import->claim == 0 && import->notes.begun == 0 && !import_read_completed(import, how, err))
        return false;
    /* Without the progress records, a key that a v3 client deleted would look as if it had never been copied. */
    if (import->completed_index != 0)
        return true;
    if (!may_go_on(import, how, out_counts, err))
        return out_counts->is_disturbed || out_counts->is_taken_over;
    is_done = plan(import, &steps, &out_counts->kept, err);
    for (size_t i = 0; i < steps.count && is_done && import->order->settings->is_dry_run; i++)
        count_step(out_counts, &steps.of[i]);
    if (is_done && !import->order->settings->is_dry_run)
        is_done = write_all(import, how, &steps, out_counts, err);
    free(steps.of);
    out_counts->took_ms = world->now_ms(world->self) - began_ms;
    return is_done;
}

/* --- Completion --- */
static bool is_wanted(const struct step *step) { return step->key != NULL; }
static bool is_other(const struct step *step) { return step->key != NULL && step->is_same == TRI_NO; }

bool import_verify(struct import *import, struct import_counts *out_counts, struct usher_error *err)
{
    struct steps steps = {0};
    struct import_name wrong[IMPORT_NAMES_SHOWN] = {{0}};
    size_t wrong_count = 0;
    bool is_read = import_read_notes(import, err) && find_steps(import, true, &steps, err) &&
                   compare_values(import, &steps, is_wanted, err) && read_revisions(import, &steps, err);

    *out_counts = (struct import_counts){.wanted = import->tree.count};
    for (size_t i = 0; i < steps.count && is_read; i++) {
        const struct step *step = &steps.of[i];
        if (!is_other(step)) {
            out_counts->same += step->key != NULL ? 1 : 0;
        } else if (step->note != NULL && (step->revision == 0 || step->revision > step->note->revision)) {
            out_counts->theirs++;
        } else {
            if (wrong_count < sizeof wrong / sizeof wrong[0])
                wrong[wrong_count] = *step->name;
            wrong_count++;
        }
    }
    is_read = is_read && (wrong_count == 0 || import_refuse(REASON_IMPORT_OTHER_VALUE, wrong, wrong_count, err));
    free(steps.of);
    return is_read;
}

bool import_end(const struct import *import, const char *how, bool *out_is_done, struct usher_error *err)
{
    const struct import_name place = {IMPORT_PLACE, strlen(IMPORT_PLACE)};
    const struct import_tree *tree = &import->tree;
    char key[IMPORT_COMPLETED_KEY_BYTES], index[24];
    struct import_batch batch;
    bool is_run;

    import_completed_key(how, key);
    snprintf(index, sizeof index, "%" PRIu64,
             tree->last_write_index > tree->index ? tree->last_write_index : tree->index);
    import_batch_init(&batch);
    import_if_revision(&batch, false, &place, import->claim);
    import_delete_notes(&batch);
    import_put(&batch, &(struct import_pair){.name = {key, strlen(key)}, .value = index, .value_bytes = strlen(index)},
               0);
    is_run = import_run(import, &batch, out_is_done, NULL, err);
    import_batch_done(&batch);
    return is_run;
}

bool import_is_ours(const struct import *import)
{
    const struct import_name place = {IMPORT_PLACE, strlen(IMPORT_PLACE)};
    struct import_batch batch;
    bool is_ours = true;

    import_batch_init(&batch);
    import_if_revision(&batch, false, &place, import->claim);
    if (!import_run(import, &batch, &is_ours, NULL, &(struct usher_error){0}))
        is_ours = true; /* a failed call does not show that the claim was lost */
    import_batch_done(&batch);
    return is_ours;
}
