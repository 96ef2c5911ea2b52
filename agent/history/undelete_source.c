/* Chooses the source of `etcd-usher undelete`, and reads it if it is etcd's own history. */
#include <inttypes.h>
#include <string.h>

#include "undelete_parts.h"

/* A position in the selected keys. */
struct cursor {
    struct bounded_text start, end; /* of the next page; an empty end = no bound */
    struct undelete_window window;
    bool is_done;
    bool skips_value; /* the next key's value does not fit into a response */
};

static struct byte_view view_of(const struct bounded_text *text)
{
    return (struct byte_view){(const uint8_t *)bounded_text_c(text), text->length_bytes};
}

static void set_text(struct bounded_text *text, const void *bytes, size_t count)
{
    bounded_text_reset(text);
    (void)bounded_text_add(text, bytes, count);
}

static size_t shared_bytes(struct byte_view a, struct byte_view b)
{
    size_t count = 0;

    while (count < a.bytes && count < b.bytes && a.at[count] == b.at[count])
        count++;
    return count;
}

/* Ends the page after all keys that share the window's depth with its start. */
static void set_end(struct cursor *cursor)
{
    struct byte_view start = view_of(&cursor->start);
    size_t bytes = cursor->window.depth < start.bytes ? cursor->window.depth : start.bytes;

    cursor->window.depth = bytes;
    while (bytes > 0 && start.at[bytes - 1] == UINT8_MAX)
        bytes--;
    set_text(&cursor->end, start.at, bytes);
    if (cursor->end.length_bytes > 0)
        ((uint8_t *)cursor->end.data)[bytes - 1]++;
}

/* To etcd, a zero byte is both the lowest key and the absence of an end. */
static enum undelete_outcome request_range(struct undelete *run, const struct cursor *cursor, uint64_t revision,
                                           bool only_counts, json_t **out_reply, struct usher_error *err)
{
    const struct byte_view zero = {(const uint8_t *)"", 1};
    struct bounded_text request = {.max_bytes = UNDELETE_BUFFER_BYTES};

    undelete_add_bytes(&request, "{\"key\":", cursor->start.length_bytes > 0 ? view_of(&cursor->start) : zero);
    if (run->admin->settings->has_prefix)
        undelete_add_bytes(&request, ",\"range_end\":", cursor->end.length_bytes > 0 ? view_of(&cursor->end) : zero);
    (void)bounded_text_printf(
        &request, ",\"revision\":\"%" PRIu64 "\",\"limit\":\"%zu\",\"keys_only\":%s,\"count_only\":%s}", revision,
        cursor->window.limit, cursor->skips_value ? "true" : "false", only_counts ? "true" : "false");
    request.overflowed |= cursor->start.overflowed || cursor->end.overflowed;
    return undelete_call(run, "/v3/kv/range", &request, cursor->window.limit > 1, out_reply, err);
}

/* Adds the page's keys to the plan, and moves the cursor past them. */
static bool take_page(struct undelete *run, struct cursor *cursor, const json_t *reply, struct usher_error *err)
{
    const json_t *pairs = json_object_get(reply, "kvs");
    struct bounded_text first USHER_CLEANUP(bounded_text_done) = {.max_bytes = UNDELETE_BUFFER_BYTES};
    struct bounded_text value USHER_CLEANUP(bounded_text_done) = {.max_bytes = UNDELETE_BUFFER_BYTES};
    struct undelete_page page = {json_array_size(pairs), .has_more = json_is_true(json_object_get(reply, "more"))};

    for (size_t i = 0; i < page.count; i++) {
        const json_t *pair = json_array_get(pairs, i);
        struct change put = {.key = undelete_read_bytes(pair, "key", &cursor->start),
                             .value = undelete_read_bytes(pair, "value", &value),
                             .lease = undelete_read_number(pair, "lease")};
        if (cursor->start.overflowed || value.overflowed || put.key.bytes == 0)
            return usher_error_set(err, "cannot decode a key or value in etcd's response");
        if (cursor->skips_value ? !undelete_plan_skip(run, put.key, err) : !undelete_plan_add(run, &put, err))
            return false;
        page.bytes += put.key.bytes + put.value.bytes;
    }
    page.shared_bytes =
        shared_bytes(undelete_read_bytes(json_array_get(pairs, 0), "key", &first), view_of(&cursor->start));
    cursor->window = undelete_next_window(cursor->window, &page, run->selected.bytes);
    cursor->skips_value = false;
    if (page.has_more) {
        (void)bounded_text_add(&cursor->start, "", 1);
    } else {
        set_text(&cursor->start, bounded_text_c(&cursor->end), cursor->end.length_bytes);
        cursor->is_done = !run->admin->settings->has_prefix || cursor->end.length_bytes == 0 ||
                          shared_bytes(view_of(&cursor->end), run->selected) < run->selected.bytes;
    }
    return true;
}

/* Returns 0 if the count cannot be read: it only serves a warning. */
static uint64_t count_keys(struct undelete *run, const struct cursor *all, uint64_t revision)
{
    struct usher_error ignored;
    json_t *reply = NULL;
    int64_t count;

    (void)request_range(run, all, revision, true, &reply, &ignored);
    count = undelete_read_number(reply, "count");
    json_decref(reply);
    return (uint64_t)count;
}

static void rewind_cursor(const struct undelete *run, struct cursor *cursor)
{
    set_text(&cursor->start, run->selected.at, run->selected.bytes);
    cursor->window = (struct undelete_window){run->selected.bytes, 1};
    set_end(cursor);
}

static enum undelete_outcome read_history(struct undelete *run, uint64_t revision, struct usher_error *err)
{
    struct cursor cursor = {.start.max_bytes = UNDELETE_BUFFER_BYTES, .end.max_bytes = UNDELETE_BUFFER_BYTES};
    enum undelete_outcome outcome = OUTCOME_OK;
    uint64_t count = 0, count_before = 0;

    for (rewind_cursor(run, &cursor); !cursor.is_done && outcome == OUTCOME_OK; set_end(&cursor)) {
        json_t *reply = NULL;
        outcome = request_range(run, &cursor, revision, false, &reply, err);
        if (outcome == OUTCOME_NO_RESPONSE || (outcome == OUTCOME_TOO_LARGE && cursor.window.limit > 1)) {
            cursor.window.limit = 1;
            outcome = OUTCOME_OK;
        } else if (outcome == OUTCOME_TOO_LARGE && !cursor.skips_value) {
            cursor.skips_value = true;
            outcome = OUTCOME_OK;
        } else if (outcome == OUTCOME_OK) {
            undelete_note_progress(run);
            count += json_array_size(json_object_get(reply, "kvs"));
            outcome = take_page(run, &cursor, reply, err) ? OUTCOME_OK : OUTCOME_FAILED;
        }
        json_decref(reply);
    }
    rewind_cursor(run, &cursor);
    if (outcome == OUTCOME_OK && revision > 1)
        count_before = count_keys(run, &cursor, revision - 1);
    run->deleted_count = count_before > count ? count_before - count : 0;
    bounded_text_done(&cursor.start);
    bounded_text_done(&cursor.end);
    return outcome;
}

bool undelete_read_source(struct undelete *run, struct usher_error *err)
{
    const struct settings *settings = run->admin->settings;
    const char *from = settings->history.from[0] != '\0' ? settings->history.from : settings->snapshot_to;
    uint64_t revision = settings->history.to.revision;

    if (settings->history.from[0] == '\0' && revision != 0) {
        enum undelete_outcome outcome =
            undelete_plan_begin(run, err) ? read_history(run, revision, err) : OUTCOME_FAILED;
        if (outcome == OUTCOME_OK) {
            run->source = (struct timeline_result){.revision = revision, .cluster = run->cluster};
            return undelete_plan_end(run, err);
        }
        if (outcome != OUTCOME_COMPACTED)
            return false;
        if (from[0] == '\0')
            return undelete_refuse(run, REASON_UNDELETE_COMPACTED, err);
        admin_print(run->admin, "etcd has compacted revision %" PRIu64 ": reading the backup in %s", revision, from);
    }
    return undelete_plan_begin(run, err) && undelete_read_backup(run, from, err) && undelete_plan_end(run, err);
}
