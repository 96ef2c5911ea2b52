/* Runs the backup store's operations for the cluster tests.
 *
 *   store_tool write LOCATION PART_BYTES [MORE_BYTES] <FILE
 *       Uploads as `etcd-usher snapshot LOCATION` does. A file larger than PART_BYTES is sent in parts. With
 *       MORE_BYTES, the stream breaks off while that many bytes are outstanding.
 *   store_tool write LOCATION PART_BYTES drop <FILE
 *       The whole stream arrives, but its checksum is wrong.
 *   store_tool fetch LOCATION FILE
 *       Downloads as a restore does.
 *   store_tool newest LOCATION
 *   store_tool prune LOCATION NAME KEEP_FOR_S
 *       Applies the retention, as after the snapshot NAME.
 *   store_tool put LOCATION FOLDER NAME <FILE
 *       Writes an object. The suffix is added to NAME.
 *   store_tool get LOCATION FOLDER FILE
 *       Lists FOLDER, prints each name, and appends the content of each object to FILE.
 *
 * The variables SILENCE_MS and BACKOFF_MS (default: 1) shorten the waits for a server that stalls or fails. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backup/store/objects.h"
#include "backup/store/s3/s3.h"

enum { PIECE_BYTES = 32 * 1024 /* the size of etcd's snapshot chunks */, ATTEMPTS_MAX = 10 };

static struct store_limits limits = {.deadline = {INT64_MAX}};

static bool write_once(struct store *store, unsigned attempt, const char *more_bytes, struct usher_error *err)
{
    const struct snapshot_name name = {
        snapshot_time_from_unix(time(NULL) + attempt), 7, {0xc1}, .encoding = SNAPSHOT_PLAIN};
    char piece[PIECE_BYTES];
    struct stat file;
    ssize_t bytes;

    if (fstat(STDIN_FILENO, &file) != 0)
        return usher_error_set(err, "standard input is no file");
    if (lseek(STDIN_FILENO, 0, SEEK_SET) != 0)
        return usher_error_set(err, "standard input cannot be rewound");
    if (!store_write_begin(store, &name, (uint64_t)file.st_size + strtoull(more_bytes, NULL, 10), &limits, err))
        return false;
    while ((bytes = read(STDIN_FILENO, piece, sizeof piece)) > 0)
        if (!store_write_add(store, piece, (size_t)bytes, err))
            return false;
    if (strcmp(more_bytes, "drop") == 0)
        return usher_error_set(err, "it was dropped");
    return store_write_commit(store, err);
}

static bool write_all(struct store *store, const char *part_bytes, const char *more_bytes, struct usher_error *err)
{
    if (store->s3 != NULL) {
        store->s3->single_bytes = strtoull(part_bytes, NULL, 10);
        if (store->s3->single_bytes < store->s3->part_bytes)
            store->s3->part_bytes = (size_t)store->s3->single_bytes;
    }
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        if (write_once(store, attempt, more_bytes, err))
            return true;
        if (!store_write_may_restart(store))
            break;
    }
    return false;
}

static bool put_object(struct store *store, const char *folder, const char *stem, struct usher_error *err)
{
    char name[256];

    snprintf(name, sizeof name, "%s%s", stem, store_object_suffix(store));
    return store_object_write(store, folder, name, STDIN_FILENO, (uint64_t)lseek(STDIN_FILENO, 0, SEEK_END), &limits,
                              err);
}

struct objects {
    struct store *store;
    const char *folder;
    FILE *to;
};

static bool append(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    return fwrite(piece, 1, bytes, self) == bytes || usher_error_set(err, "cannot write the content");
}

static bool get_object(void *self, const struct folder_item *item, struct usher_error *err)
{
    const struct objects *objects = self;
    const struct byte_sink reader = {objects->to, append};

    printf("%s%s\n", item->name, item->is_folder ? "/" : "");
    return item->is_folder || item->bytes == 0 ||
           store_object_read(objects->store, objects->folder, item->name, &reader, &limits, err);
}

static bool get_objects(struct store *store, const char *folder, const char *path, struct usher_error *err)
{
    struct objects objects = {store, folder, fopen(path, "we")};
    const struct folder_visitor visitor = {.prefix = "", .self = &objects, .visit = get_object};
    bool is_done;

    if (objects.to == NULL)
        return usher_error_set(err, "cannot write %s", path);
    is_done = store_object_list(store, folder, &visitor, &limits, err);
    return fclose(objects.to) == 0 && is_done;
}

static bool prune(struct store *store, const char *name, const char *keep_for_s, struct usher_error *err)
{
    struct snapshot_retention retention = {.keep_for_s = strtoll(keep_for_s, NULL, 10)};

    return snapshot_name_read(name, &retention.verified) && store_prune(store, &retention, &limits, err);
}

int main(int argc, char *argv[])
{
    struct settings *settings = calloc(1, sizeof *settings);
    struct store *store = NULL;
    struct usher_error err = {0};
    char found[STORE_TEXT_BYTES] = "", *none[] = {argv[0], NULL};
    const char *silence = getenv("SILENCE_MS"), *backoff = getenv("BACKOFF_MS");
    bool is_done = settings != NULL && argc >= 3 &&
                   settings_read(SETTINGS_FOR_SNAPSHOT, 1, none, environ, settings, &err) &&
                   store_open(argv[2], settings, environ, &store, &err);

    limits.silence_ms = silence != NULL ? strtoll(silence, NULL, 10) : 0;
    if (is_done && store->s3 != NULL)
        store->s3->backoff_ms = backoff != NULL ? strtoll(backoff, NULL, 10) : 1;
    if (is_done && strcmp(argv[1], "newest") == 0)
        is_done = store_find_newest(store, &limits, found, &err);
    else if (is_done && strcmp(argv[1], "fetch") == 0 && argc == 4)
        is_done = store_fetch(store, &limits, argv[3], &err);
    else if (is_done && strcmp(argv[1], "put") == 0 && argc == 5)
        is_done = put_object(store, argv[3], argv[4], &err);
    else if (is_done && strcmp(argv[1], "get") == 0 && argc == 5)
        is_done = get_objects(store, argv[3], argv[4], &err);
    else if (is_done && strcmp(argv[1], "prune") == 0 && argc == 5)
        is_done = prune(store, argv[3], argv[4], &err);
    else if (is_done)
        is_done = argc >= 4 && write_all(store, argv[3], argc > 4 ? argv[4] : "0", &err);
    if (is_done)
        puts(found[0] != '\0' ? found : strcmp(argv[1], "fetch") == 0 ? store_fetched(store) : store_written(store));
    else
        fprintf(stderr, "%s\n", err.text);
    store_close(store);
    free(settings);
    return is_done ? 0 : 1;
}
