/* What the files of this room share. */
#ifndef USHER_STORE_STORE_PARTS_H
#define USHER_STORE_STORE_PARTS_H

#include "snapshot_reader.h"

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
    bool (*visit)(void *self, const struct folder_item *item,
                  struct usher_error *err); /* false ends the listing with err */
    void *self;
};

/* A visitor that collects the snapshots with our names. */
struct folder_visitor name_list_visitor(struct name_list *list);

struct s3;

struct store {
    struct store_place place;
    struct store_limits limits;                                /* of the call that goes on */
    char written[STORE_TEXT_BYTES], fetched[STORE_TEXT_BYTES]; /* whole texts of places */
    struct store_place target;                                 /* of the write */
    struct store_result result;                                /* of the last read */
    uint64_t announced_bytes, given_bytes;
    struct whole_file file; /* of a directory */
    struct s3 *s3;          /* of a bucket */
};

/* Sets err to a usage error, and returns false. */
bool store_refuse(struct usher_error *err, const char *what, const char *next);
/* True: err says that the call has to end. */
bool store_limits_are_over(const struct store_limits *limits, struct usher_error *err);

/* --- which snapshot a location means (store_find.c)
 * -------------------------------------------------------------------------------------- */
/* The location of the file or object `name` in `folder`. */
USHER_MUST_CHECK bool store_place_in(const struct store_place *folder, const char *name, struct store_place *out,
                                     struct usher_error *err);
/* Visits the items directly in the store's folder, in no particular order. */
USHER_MUST_CHECK bool store_walk(const struct store *store, const struct folder_visitor *visitor,
                                 struct usher_error *err);
/* Size and modification time of the file or object that the store's location names. False if there is none, or it
 * cannot be read. */
USHER_MUST_CHECK bool store_stat(const struct store *store, struct folder_item *out, struct usher_error *err);
/* After a request for `place` failed: is that because it does not exist? */
bool store_is_absent(const struct store *store, const struct store_place *place);
/* For a location whose listing showed nothing of use, or failed (`is_listed` false): does it name a single file or
 * object instead? False if that is unknown too, or the listing's error stands; err says why. */
USHER_MUST_CHECK bool store_probe_single(const struct store *store, bool is_listed, bool *out_is_single,
                                         struct folder_item *out, struct usher_error *err);
/* The snapshot that the store's location names, or the newest one in it. Sets the store's result.reason on failure. */
USHER_MUST_CHECK bool store_find(struct store *store, struct store_place *out, struct usher_error *err);

/* --- a directory (store_file.c)
 * ---------------------------------------------------------------------------------------------------------- */
USHER_MUST_CHECK bool store_file_begin(struct store *store, uint64_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool store_file_list(const char *directory, struct name_list *out, struct usher_error *err);
USHER_MUST_CHECK bool store_file_walk(const char *directory, const struct folder_visitor *visitor,
                                      struct usher_error *err);
USHER_MUST_CHECK bool store_file_stat(const char *path, struct folder_item *out, struct usher_error *err);
/* Feeds `to` with everything up to the end of `fd`. Fails if nothing arrives for the silence limit. */
USHER_MUST_CHECK bool store_file_copy(int fd, const struct store_limits *limits, struct arrival *to,
                                      struct usher_error *err);
USHER_MUST_CHECK bool store_file_read(const struct store *store, const char *from, struct arrival *to,
                                      struct usher_error *err);

#endif
