/* What the files of this room share. */
#ifndef USHER_STORE_STORE_PARTS_H
#define USHER_STORE_STORE_PARTS_H

#include "usher/host/trailing_sum.h"
#include "usher/host/whole_file.h"
#include "usher/store/store.h"

/* The snapshots of a folder, by their names. */
struct name_list {
    struct snapshot_name *names;
    size_t count, room;
};

enum { NAME_LIST_MAX = 1000 * 1000 };

void name_list_done(struct name_list *list);
void name_list_sort(struct name_list *list); /* the newest comes last */

/* One file, object or subfolder of a listing. */
struct folder_item {
    const char *name; /* without its folder; valid during the visit */
    uint64_t bytes;
    int64_t modified_s; /* Unix time; 0 = unknown */
    bool is_folder;
};

struct folder_visitor {
    const char *prefix; /* only names that start with it are visited; "" = all */
    bool (*visit)(void *self, const struct folder_item *item, struct usher_error *err); /* false ends the listing with err */
    void *self;
};

/* A visitor that collects the snapshots with our names. */
struct folder_visitor name_list_visitor(struct name_list *list);

/* A snapshot that comes: to a file that is kept only when its checksum is right, or to nowhere. */
struct arrival {
    const char *name; /* for people; borrowed */
    struct whole_file file;
    struct trailing_sum sum;
};

/* `path` NULL = nowhere: only the checksum is wanted. Give it back with arrival_done() either way. */
USHER_MUST_CHECK bool arrival_begin(struct arrival *arrival, const char *name, const char *path, struct usher_error *err);
USHER_MUST_CHECK bool arrival_add(struct arrival *arrival, const void *piece, size_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool arrival_keep(struct arrival *arrival, struct usher_error *err);
void arrival_done(struct arrival *arrival);

struct s3;

struct store {
    struct store_place place;
    struct store_limits limits;                                /* of the call that goes on */
    char written[STORE_TEXT_BYTES], fetched[STORE_TEXT_BYTES]; /* whole texts of places */
    struct store_place target;                                 /* of the write */
    uint64_t announced_bytes, given_bytes;
    struct whole_file file; /* of a directory */
    struct s3 *s3;          /* of a bucket */
};

/* True: err says that the call has to end. */
bool store_limits_are_over(const struct store_limits *limits, struct usher_error *err);

/* --- which snapshot a location means (store_find.c) -------------------------------------------------------------------------------------- */
/* The location of the file or object `name` in `folder`. */
USHER_MUST_CHECK bool store_place_in(const struct store_place *folder, const char *name, struct store_place *out, struct usher_error *err);
/* Visits the items directly in the store's folder, in no particular order. */
USHER_MUST_CHECK bool store_walk(const struct store *store, const struct folder_visitor *visitor, struct usher_error *err);
/* Size and modification time of the file or object that the store's location names. False if there is none, or it cannot be read. */
USHER_MUST_CHECK bool store_stat(const struct store *store, struct folder_item *out, struct usher_error *err);
/* The snapshot that the store's location names, or the newest one in it. */
USHER_MUST_CHECK bool store_find(const struct store *store, struct store_place *out, struct usher_error *err);

/* --- a directory (store_file.c) ---------------------------------------------------------------------------------------------------------- */
USHER_MUST_CHECK bool store_file_begin(struct store *store, uint64_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool store_file_list(const char *directory, struct name_list *out, struct usher_error *err);
USHER_MUST_CHECK bool store_file_walk(const char *directory, const struct folder_visitor *visitor, struct usher_error *err);
USHER_MUST_CHECK bool store_file_stat(const char *path, struct folder_item *out, struct usher_error *err);
/* Feeds `to` with everything up to the end of `fd`. Fails if nothing arrives for the silence limit. */
USHER_MUST_CHECK bool store_file_copy(int fd, const struct store_limits *limits, struct arrival *to, struct usher_error *err);
USHER_MUST_CHECK bool store_file_read(const struct store *store, const char *from, struct arrival *to, struct usher_error *err);

#endif
