/* store_list(): the contents of a location, in bounded memory. */
#include <stdlib.h>
#include <string.h>

#include "store_lineage.h"

/* gcc 12's analyzer loses a pointer stored at a variable index, and reports each row's location as leaked. */
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wanalyzer-malloc-leak"
#endif

/* Entries are collected beyond the maximum and trimmed in batches, so a large folder is not sorted once per entry. */
enum { CAPACITY = STORE_LIST_MAX + STORE_LIST_MAX / 5 };

struct row {
    struct store_entry entry; /* without its location */
    char *location;           /* owned */
};

struct collection {
    const struct store_location *location;
    struct row *rows; /* CAPACITY of them */
    size_t count;
    bool has_lineage; /* that subfolder exists */
};

static int compare_rows(const void *a, const void *b)
{
    const struct row *first = a, *second = b;
    int order = snapshot_name_compare(&first->entry.name, &second->entry.name);

    return order != 0 ? order : strcmp(first->location, second->location);
}

/* Sorts, and drops the oldest rows beyond the maximum. The highest revision stays: it shows that a newer snapshot lacks
 * writes. */
static void trim(struct collection *all)
{
    size_t excess = all->count > STORE_LIST_MAX ? all->count - STORE_LIST_MAX : 0, highest = 0;

    qsort(all->rows, all->count, sizeof *all->rows, compare_rows);
    for (size_t i = 0; i < all->count; i++)
        if (all->rows[i].entry.name.revision >= all->rows[highest].entry.name.revision)
            highest = i;
    if (highest < excess) {
        struct row dropped = all->rows[excess];
        all->rows[excess] = all->rows[highest];
        all->rows[highest] = dropped;
    }
    for (size_t i = 0; i < excess; i++)
        free(all->rows[i].location);
    all->count -= excess;
    memmove(all->rows, all->rows + excess, all->count * sizeof *all->rows);
}

static bool add(struct collection *all, const struct store_location *location, const struct folder_item *item,
                struct usher_error *err)
{
    const char *slash = strrchr(location->path, '/');
    struct store_entry entry = {
        .name.time = snapshot_time_from_unix(item->modified_s), .time_s = item->modified_s, .bytes = item->bytes};
    char text[STORE_TEXT_BYTES];
    struct row *row;

    entry.has_our_name = snapshot_name_read(slash != NULL ? slash + 1 : location->path, &entry.name);
    if (entry.has_our_name)
        entry.time_s = snapshot_time_to_unix(entry.name.time);
    store_location_format(location, text);
    if (all->count == CAPACITY)
        trim(all);
    row = &all->rows[all->count];
    row->entry = entry;
    row->location = strdup(text);
    if (row->location == NULL)
        return usher_error_set(err, "out of memory");
    all->count++;
    return true;
}

static bool visit(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct collection *all = self;
    struct store_location location;

    all->has_lineage |= item->is_folder && strcmp(item->name, LINEAGE_FOLDER) == 0;
    return item->is_folder ||
           (store_location_join(all->location, item->name, &location, err) && add(all, &location, item, err));
}

static bool collect(const struct store *store, struct collection *all, struct usher_error *err)
{
    const struct folder_visitor visitor = {.prefix = "", .visit = visit, .self = all};
    struct folder_item single;
    bool is_listed, is_single = false;

    if (store->location.is_single)
        return store_stat(store, &single, err) && add(all, &store->location, &single, err);
    is_listed = store_walk(store, &visitor, err);
    if (all->count > 0)
        return is_listed;
    return store_probe_single(store, is_listed, &is_single, &single, err) &&
           (!is_single || add(all, &store->location, &single, err));
}

static bool find_copies(struct store *store, const struct collection *all, struct usher_error *err)
{
    struct name_list snapshots = {0};
    bool is_read;

    if (!all->has_lineage)
        return true;
    is_read = store_list_names(store, &snapshots, err) && store_read_lineage(store, &snapshots, err);
    free(snapshots.names);
    for (size_t i = 0; is_read && i < all->count; i++)
        all->rows[i].entry.is_copy = lineage_is_copy(store->lineage, all->rows[i].entry.name.cluster);
    return is_read;
}

/* Returns one allocation with the entries followed by their locations, or NULL if out of memory. */
static struct store_entry *pack(const struct collection *all)
{
    size_t bytes = all->count * sizeof(struct store_entry) + 1;
    struct store_entry *entries;
    char *text;

    for (size_t i = 0; i < all->count; i++)
        bytes += strlen(all->rows[i].location) + 1;
    entries = malloc(bytes);
    if (entries == NULL)
        return NULL;
    text = (char *)(entries + all->count);
    for (size_t i = 0; i < all->count; i++) {
        size_t length = strlen(all->rows[i].location) + 1;
        entries[i] = all->rows[i].entry;
        entries[i].location = memcpy(text, all->rows[i].location, length);
        text += length;
    }
    return entries;
}

bool store_list(struct store *store, const struct store_limits *limits, struct store_entry **out_entries,
                size_t *out_count, struct usher_error *err)
{
    struct collection all = {.location = &store->location, .rows = calloc(CAPACITY, sizeof *all.rows)};
    struct store_entry *entries = NULL;

    store->result = (struct store_result){.reason = REASON_STORE_UNREADABLE};
    if (all.rows == NULL)
        return usher_error_set(err, "out of memory");
    store->limits = *limits;
    if (collect(store, &all, err) && find_copies(store, &all, err)) {
        trim(&all);
        entries = pack(&all);
        if (entries == NULL)
            usher_error_set(err, "out of memory");
    } else if (store_is_absent(store, &store->location)) {
        store->result.reason = REASON_STORE_NOT_FOUND;
    }
    store->result.is_partial = entries == NULL && all.count > 0;
    for (size_t i = 0; i < all.count; i++)
        free(all.rows[i].location);
    free(all.rows);
    if (entries == NULL)
        return false;
    *out_entries = entries;
    *out_count = all.count;
    return true;
}

const struct lineage *store_listed_lineage(const struct store *store) { return store->lineage; }
