#include "changes_list.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "usher/backup/continuous/timeline.h"
#include "usher/util/base64.h"
#include "usher/util/json_fields.h"
#include "usher/util/key_text.h"

enum { BASE64_BYTES_MAX = 16 * 1024 * 1024, INTERRUPT_CHECK_CHANGES = 4096 };

static bool is_selected(const struct settings *settings, struct byte_view key)
{
    const char *wanted = settings->operand_count > 0 ? settings->operands[0] : settings->prefix;
    size_t bytes = strlen(wanted);

    if (settings->operand_count > 0 ? key.bytes != bytes : key.bytes < bytes)
        return false;
    return bytes == 0 || memcmp(key.at, wanted, bytes) == 0;
}

static int64_t measured_ms(const struct change *change) { return change->is_late ? 0 : change->time_ms; }

static size_t shared_bytes(const struct change_group *group, struct byte_view key)
{
    size_t common = 0;

    while (common < group->prefix_bytes && common < key.bytes && group->prefix[common] == key.at[common])
        common++;
    return common;
}

static void add_to_group(struct change_group *group, const struct change *change)
{
    struct byte_view key = change->key;
    size_t common;

    if (group->revision == 0) {
        group->revision = change->revision;
        group->time_ms = measured_ms(change);
        group->prefix_bytes = key.bytes < sizeof group->prefix ? key.bytes : sizeof group->prefix;
        group->is_one_key = true;
        memcpy(group->prefix, key.at, group->prefix_bytes);
    }
    common = shared_bytes(group, key);
    group->last_revision = change->revision;
    group->is_one_key = group->is_one_key && common == group->prefix_bytes && common == key.bytes;
    group->prefix_bytes = common;
    if (change->is_delete)
        group->deletes++;
    else
        group->puts++;
}

/* NULL if the time is unknown. */
static const char *time_text(int64_t time_ms, char out[UTC_TIME_BYTES])
{
    return time_ms > 0 ? timeline_time_text(time_ms, out) : NULL;
}

/* A JSON string cannot hold arbitrary bytes, so a key has a form to read and an exact one. Takes ownership of `object`,
 * which may be NULL. */
static json_t *with_key(json_t *object, bool is_whole, struct byte_view key)
{
    struct bounded_text exact USHER_CLEANUP(bounded_text_done) = {.max_bytes = BASE64_BYTES_MAX};
    char text[KEY_TEXT_BYTES];

    if (base64_add(&exact, (const char *)key.at, key.bytes) &&
        json_object_update_new(object,
                               json_pack("{ss ss}", is_whole ? "key" : "prefix", key_text(key.at, key.bytes, text),
                                         is_whole ? "key_base64" : "prefix_base64", bounded_text_c(&exact))) == 0)
        return object;
    json_decref(object);
    return NULL;
}

json_t *change_group_json(const struct change_group *group)
{
    char time[UTC_TIME_BYTES];
    json_t *counts =
        json_pack("{sI ss? sI sI}", "revision", (json_int_t)group->revision, "time", time_text(group->time_ms, time),
                  "puts", (json_int_t)group->puts, "deletes", (json_int_t)group->deletes);

    if (group->last_revision > group->revision &&
        json_object_set_new(counts, "last_revision", json_integer((json_int_t)group->last_revision)) != 0) {
        json_decref(counts);
        return NULL;
    }
    return with_key(counts, group->is_one_key, (struct byte_view){group->prefix, group->prefix_bytes});
}

static bool print_revision(struct changes_list *list, const struct change_group *group)
{
    char time[UTC_TIME_BYTES], key[KEY_TEXT_BYTES] = "";

    if (admin_wants_json(list->admin))
        return json_print_line(stdout, change_group_json(group));
    if (list->line_count++ == 0)
        printf("%12s  %-24s  %8s  %8s  KEYS\n", "REVISION", "TIME", "PUTS", "DELETES");
    if (group->prefix_bytes > 0)
        key_text(group->prefix, group->prefix_bytes, key);
    return printf("%12" PRIu64 "  %-24s  %8" PRIu64 "  %8" PRIu64 "  %s%s\n", group->revision,
                  time_text(group->time_ms, time) != NULL ? time : "-", group->puts, group->deletes, key,
                  group->is_one_key ? "" : "*") > 0;
}

static bool print_key(struct changes_list *list, const struct change *change)
{
    const char *type = change->is_delete ? "delete" : "put";
    char time[UTC_TIME_BYTES], key[KEY_TEXT_BYTES];

    if (admin_wants_json(list->admin))
        return json_print_line(stdout, with_key(json_pack("{sI ss? ss}", "revision", (json_int_t)change->revision,
                                                          "time", time_text(measured_ms(change), time), "type", type),
                                                true, change->key));
    if (list->line_count++ == 0)
        printf("%12s  %-24s  %-6s  KEY\n", "REVISION", "TIME", "TYPE");
    return printf("%12" PRIu64 "  %-24s  %-6s  %s\n", change->revision,
                  time_text(measured_ms(change), time) != NULL ? time : "-", type,
                  key_text(change->key.at, change->key.bytes, key)) > 0;
}

static bool output_failed(struct usher_error *err)
{
    return usher_error_set(err, "cannot write the list to standard output");
}

/* A script takes less between two deletes. Without times, the writes of other clients stand for the pause. */
static bool follows_closely(const struct changes_list *list, const struct change_group *deletes)
{
    enum { PAUSE_MS = 60 * 1000, PAUSE_REVISIONS = 1000 };

    if (deletes->time_ms > 0 && list->last_delete_ms > 0)
        return deletes->time_ms - list->last_delete_ms <= PAUSE_MS;
    return deletes->revision - list->run.last_revision <= PAUSE_REVISIONS;
}

/* A script or a controller deletes one key in each revision. Such deletes are one run while they share more than a
 * slash, and no key is written under what they share: the revision before the run would lack that key. */
static void add_to_run(struct changes_list *list, const struct change_group *deletes)
{
    struct change_group *run = &list->run;
    size_t common = shared_bytes(run, (struct byte_view){deletes->prefix, deletes->prefix_bytes});

    if (follows_closely(list, deletes) && common > list->shared_with_put &&
        common > (run->prefix[0] == '/' ? 1U : 0U)) {
        run->last_revision = deletes->revision;
        run->deletes += deletes->deletes;
        run->prefix_bytes = common;
        run->is_one_key = false;
    } else {
        *run = *deletes;
        list->shared_with_put = 0;
    }
    list->last_delete_ms = deletes->time_ms;
    if (run->deletes >= list->largest_delete.deletes)
        list->largest_delete = *run;
}

static bool close_revision(struct changes_list *list)
{
    bool is_printed;

    if (list->open.revision == 0)
        return true;
    is_printed = list->admin->settings->history.lists_keys || print_revision(list, &list->open);
    list->revision_count++;
    if (list->open_deletes.deletes > 0)
        add_to_run(list, &list->open_deletes);
    list->open = list->open_deletes = (struct change_group){0};
    return is_printed;
}

bool changes_list_take(void *self, const struct change *change, struct usher_error *err)
{
    struct changes_list *list = self;
    const struct settings *settings = list->admin->settings;

    if (++list->read_count % INTERRUPT_CHECK_CHANGES == 0 && admin_is_interrupted(list->admin))
        return usher_error_set(err, "interrupted: the list is incomplete");
    list->newest_read = change->revision;
    if (change->key.bytes == 0 || !is_selected(settings, change->key) ||
        (change->time_ms > 0 && change->time_ms < settings->history.start.time_ms))
        return true;
    if (change->revision != list->open.revision && !close_revision(list))
        return output_failed(err);
    if (!change->is_delete && shared_bytes(&list->run, change->key) > list->shared_with_put)
        list->shared_with_put = shared_bytes(&list->run, change->key);
    if (!change->is_delete && settings->history.lists_deletes)
        return true;
    list->has_times |= measured_ms(change) > 0;
    add_to_group(&list->open, change);
    if (change->is_delete)
        add_to_group(&list->open_deletes, change);
    return !settings->history.lists_keys || print_key(list, change) || output_failed(err);
}

bool changes_list_end(struct changes_list *list, struct usher_error *err)
{
    return (close_revision(list) && fflush(stdout) == 0) || output_failed(err);
}
