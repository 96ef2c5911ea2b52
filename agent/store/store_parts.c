#include <stdlib.h>
#include <string.h>

#include "store_parts.h"
#include "usher/util/text_parts.h"

bool store_should_abort(const struct store_limits *limits, struct usher_error *err)
{
    if (limits->is_over != NULL && limits->is_over(limits->self))
        return !usher_error_set(err, "the operation was interrupted");
    if (!deadline_is_over(limits->deadline))
        return false;
    usher_error_set(err, "the operation timed out");
    if (err != NULL)
        err->exit = USHER_EXIT_TIMEOUT;
    return true;
}

bool store_refuse(struct usher_error *err, const char *what, const char *next)
{
    usher_error_set(err, "%s" TEXT_NEXT "%s", what, next);
    if (err != NULL)
        err->exit = USHER_EXIT_USAGE;
    return false;
}

/* --- name lists --------------------------------------------------------------------------------------------------- */
static bool ensure_capacity(struct name_list *list, struct usher_error *err)
{
    size_t capacity = list->capacity == 0 ? 64 : 2 * list->capacity;
    struct snapshot_name *names;

    if (list->count < list->capacity)
        return true;
    names = capacity <= NAME_LIST_MAX ? reallocarray(list->names, capacity, sizeof *names) : NULL;
    if (names == NULL)
        return usher_error_set(err, "the backup location has more than %zu snapshots, too many to list", list->count);
    list->names = names;
    list->capacity = capacity;
    return true;
}

static bool name_list_add(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct name_list *list = self;
    struct snapshot_name name;

    if (item->is_folder || !snapshot_name_read(item->name, &name))
        return true;
    if (!ensure_capacity(list, err))
        return false;
    list->names[list->count++] = name;
    return true;
}

bool store_list_names(const struct store *store, struct name_list *out, struct usher_error *err)
{
    const struct folder_visitor visitor = {.prefix = "etcd-", .visit = name_list_add, .self = out};
    bool is_listed = store_walk(store, &visitor, err);

    if (out->count > 1)
        qsort(out->names, out->count, sizeof *out->names, snapshot_name_compare);
    return is_listed;
}
