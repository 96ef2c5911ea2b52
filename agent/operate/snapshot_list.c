/* `etcd-usher snapshot LOCATION --list`: the files in a backup location, oldest first. Only their names and sizes are
 * read. */
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "snapshot_check.h"
#include "usher/store/result_json.h"
#include "usher/util/foreign_text.h"

enum { CELL_BYTES = 32 };

#define ROW "%-20s  %12s  %10s  %-16s  "

/* NULL if the time is unknown. */
static const char *time_text(const struct store_entry *entry, char out[CELL_BYTES])
{
    time_t moment = entry->time_s;
    struct tm utc;

    return moment > 0 && gmtime_r(&moment, &utc) != NULL && strftime(out, CELL_BYTES, "%Y-%m-%dT%H:%M:%SZ", &utc) > 0
               ? out
               : NULL;
}

static void print_row(const struct store_entry *entry)
{
    char time[CELL_BYTES], revision[CELL_BYTES] = "-", size[CELL_BYTES], cluster[ID_TEXT_BYTES] = "-";

    if (entry->has_our_name) {
        snprintf(revision, sizeof revision, "%" PRIu64, entry->name.revision);
        id_to_hex(entry->name.cluster.value, cluster);
    }
    printf(ROW, time_text(entry, time) != NULL ? time : "-", revision, snapshot_size_text(entry->bytes, size), cluster);
    for (const char *at = entry->location; *at != '\0'; at++) /* a file name must not control the terminal */
        putchar((unsigned char)*at < ' ' || *at == '\x7f' ? '?' : *at);
    putchar('\n');
}

static void print_table(const char *location, const struct store_entry *entries, size_t count)
{
    if (count == 0) {
        fprintf(stderr, "There are no files directly in %s.\n", location);
        return;
    }
    printf(ROW "LOCATION\n", "TIME", "REVISION", "SIZE", "CLUSTER");
    for (size_t i = 0; i < count; i++)
        print_row(&entries[i]);
    if (count == STORE_LIST_MAX)
        fprintf(stderr, "warning: the list is limited to %d files, so older ones may be missing\n", STORE_LIST_MAX);
}

/* Takes ownership of `value`, which may be NULL. */
static bool print_value(const char *before, json_t *value)
{
    bool is_printed =
        value != NULL && fputs(before, stdout) != EOF && json_dumpf(value, stdout, JSON_COMPACT | JSON_ENCODE_ANY) == 0;

    json_decref(value);
    return is_printed;
}

static json_t *entry_json(const struct store_entry *entry)
{
    char time[CELL_BYTES], cluster[ID_TEXT_BYTES];

    id_to_hex(entry->name.cluster.value, cluster);
    return json_pack("{so ss? so sI ss?}", "place", foreign_text(entry->location), "time", time_text(entry, time),
                     "revision", entry->has_our_name ? json_integer((json_int_t)entry->name.revision) : json_null(),
                     "bytes", (json_int_t)entry->bytes, "cluster", entry->has_our_name ? cluster : NULL);
}

/* Entry by entry: one document with all of them would take several times their memory. */
static bool print_json(const char *location, const struct store_entry *entries, size_t count)
{
    bool is_printed = print_value("{\"ok\":true,\"place\":", foreign_text(location)) &&
                      printf(",\"truncated\":%s,\"snapshots\":[", count == STORE_LIST_MAX ? "true" : "false") > 0;

    for (size_t i = 0; i < count && is_printed; i++)
        is_printed = print_value(i > 0 ? "," : "", entry_json(&entries[i]));
    return is_printed && puts("]}") != EOF;
}

static bool print(const struct store *store, bool wants_json, const struct store_entry *entries, size_t count,
                  struct usher_error *err)
{
    char location[STORE_TEXT_BYTES];

    store_location_format(store_location(store), location);
    if (!wants_json)
        print_table(location, entries, count);
    return ((!wants_json || print_json(location, entries, count)) && fflush(stdout) == 0 && ferror(stdout) == 0) ||
           usher_error_set(err, "cannot write the list to standard output");
}

enum usher_exit snapshot_list(const struct admin_command *admin, struct usher_error *err)
{
    bool wants_json = admin->settings->output == STATUS_OUTPUT_JSON;
    enum reason failure = REASON_UNKNOWN;
    struct store_entry *entries = NULL;
    struct store_limits limits;
    struct store *store = NULL;
    size_t count = 0;
    bool is_done = snapshot_open_location(admin, &store, &limits, &failure, err) &&
                   store_list(store, &limits, &entries, &count, err);

    if (is_done)
        is_done = print(store, wants_json, entries, count, err);
    else if (wants_json)
        store_print_failure(stdout, admin->settings->words[0], store != NULL ? store_result(store)->reason : failure,
                            err->text);
    free(entries);
    store_close(store);
    return is_done ? USHER_EXIT_DONE : err->exit;
}
