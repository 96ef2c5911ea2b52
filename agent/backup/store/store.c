#include "usher/backup/store/store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/store/s3/s3.h"
#include "usher/volume/snapshot_file.h"

static bool refuse_setting(const struct message *problem, struct usher_error *err)
{
    usher_error_message(err, problem);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

static bool is_invalid_location(const char *text, const struct settings *settings)
{
    return settings->invalid.location && strcmp(text, settings->snapshot_to) == 0;
}

/* Compares the canonical spellings. A command may also name a file inside the location. */
static bool belongs_to_another_namespace(const struct store *store, const struct settings *settings)
{
    struct store_location configured;
    char text[STORE_TEXT_BYTES];
    size_t length;

    if (!settings->invalid.owner || !store_location_parse(settings->snapshot_to, &configured, NULL))
        return false;
    store_location_format(&configured, text);
    length = strlen(text);
    return strncmp(text, store->written, length) == 0 &&
           (store->written[length] == '\0' || store->written[length] == '/');
}

static bool open_s3(struct store *store, const struct settings *settings, char *const environment[],
                    struct usher_error *err)
{
    if (settings->invalid.s3_access)
        return refuse_setting(&settings->backup_problem, err);
    if (settings->invalid.s3_encryption)
        store->write_refusal = settings->backup_problem;
    store->s3 = calloc(1, sizeof *store->s3);
    if (store->s3 == NULL)
        return usher_error_set(err, "out of memory");
    store->s3->single_bytes = S3_SINGLE_BYTES;
    store->s3->part_bytes = S3_PART_BYTES;
    store->s3->backoff_ms = S3_BACKOFF_MS;
    return s3_access_read(store->location.bucket, &settings->s3, environment, &store->s3->access, err);
}

bool store_open(const char *text, const struct settings *settings, char *const environment[], struct store **out_store,
                struct usher_error *err)
{
    struct store *store;

    if (is_invalid_location(text, settings))
        return refuse_setting(&settings->backup_problem, err);
    store = calloc(1, sizeof *store);
    if (store == NULL)
        return usher_error_set(err, "out of memory");
    store->file = (struct atomic_file){.fd = -1, .directory = -1};
    store->encoding = settings->encoding;
    if (settings->invalid.recipients)
        store->write_refusal = settings->backup_problem;
    store->reader.named = settings->history.cluster;
    if (!store_location_parse(text, &store->location, err) ||
        (store->location.kind == STORE_S3 && !open_s3(store, settings, environment, err))) {
        store_close(store);
        return false;
    }
    store_location_format(&store->location, store->written);
    if (belongs_to_another_namespace(store, settings))
        store->write_refusal = settings->backup_problem;
    *out_store = store;
    return true;
}

bool store_open_argument(const char *argument, const struct settings *settings, struct store **out_store,
                         struct usher_error *err)
{
    char location[STORE_TEXT_BYTES], *path = NULL;

    if (is_invalid_location(argument, settings))
        return refuse_setting(&settings->backup_problem, err);
    if (!store_location_is_intended(argument) && (path = realpath(argument, NULL)) == NULL)
        return usher_error_errno(err, errno, "cannot read %s", argument);
    snprintf(location, sizeof location, "%s%s", path != NULL ? "file:" : "", path != NULL ? path : argument);
    free(path);
    return store_open(location, settings, environ, out_store, err);
}

void store_close(struct store *store)
{
    if (store == NULL)
        return;
    store_write_end(store);
    if (store->s3 != NULL) {
        s3_access_erase(&store->s3->access);
        curl_multi_cleanup(store->s3->downloads);
    }
    free(store->lineage);
    free(store->s3);
    free(store);
}

const struct store_location *store_location(const struct store *store) { return &store->location; }
const char *store_written(const struct store *store) { return store->written; }
uint64_t store_written_bytes(const struct store *store) { return store->stored_bytes; }
const char *store_fetched(const struct store *store) { return store->fetched; }
const struct store_result *store_result(const struct store *store) { return &store->result; }

/* --- writing ------------------------------------------------------------------------------------------------------ */
static bool may_write(const struct store *store, struct usher_error *err)
{
    return store->write_refusal.text[0] == '\0' || refuse_setting(&store->write_refusal, err);
}

bool store_choose_encoding(const struct store *store, enum snapshot_encoding *out, struct usher_error *err)
{
    bool encrypts = store->encoding.recipients[0] != '\0';
    enum snapshot_encoding named = snapshot_encoding_of(store->location.path);

    if (!may_write(store, err))
        return false;
    if (store->location.is_single && encrypts && named != SNAPSHOT_AGE)
        return store_refuse(err, "--snapshot-recipients is set, but the snapshot's name is that of an unencrypted file",
                            "end the name in .db.gz.age, or add --snapshot-recipients= to write it unencrypted");
    if (store->location.is_single && !encrypts && named == SNAPSHOT_AGE)
        return store_refuse(err, "the snapshot's name ends in .age, but there is no public key to encrypt it for",
                            "set --snapshot-recipients, or end the name in .db or .db.gz");
    *out = store->location.is_single    ? named
           : encrypts                   ? SNAPSHOT_AGE
           : store->encoding.compresses ? SNAPSHOT_GZIP
                                        : SNAPSHOT_PLAIN;
    return true;
}

/* Takes the bytes as they are stored. The size of encoded data is not known in advance, so each piece must fit. */
static bool put(void *self, const void *data, size_t bytes, struct usher_error *err)
{
    struct store *store = self;

    store->stored_bytes += bytes;
    if (store->s3 != NULL)
        return s3_write_add(store->s3, data, bytes, err);
    return (store->encoder == NULL || bytes == 0 || atomic_file_has_space(&store->file, bytes, err)) &&
           atomic_file_write(&store->file, data, bytes, err);
}

bool store_begin_target(struct store *store, bool is_new_name, bool is_encoded, uint64_t bytes, struct usher_error *err)
{
    store_write_end(store);
    if (!may_write(store, err))
        return false;
    store->announced_bytes = bytes;
    store->given_bytes = store->stored_bytes = 0;
    store_location_format(&store->target, store->written);
    if (store->s3 != NULL ? !s3_write_begin(store->s3, &store->target, is_new_name,
                                            is_encoded ? S3_UNKNOWN_BYTES : bytes, &store->limits, err)
                          : !store_file_begin(store, is_encoded ? 0 : bytes, err))
        return false;
    if (is_encoded)
        store->encoder = encoder_new(store->encoding.recipients, (struct byte_sink){store, put}, err);
    return !is_encoded || store->encoder != NULL;
}

bool store_write_begin(struct store *store, const struct snapshot_name *name, uint64_t bytes,
                       const struct store_limits *limits, struct usher_error *err)
{
    struct snapshot_name full = *name;
    char text[SNAPSHOT_NAME_BYTES];

    store->limits = *limits;
    store->target = store->location;
    if (!store_choose_encoding(store, &full.encoding, err))
        return false;
    snapshot_name_write(&full, text);
    return (store->location.is_single || store_location_join(&store->location, text, &store->target, err)) &&
           store_begin_target(store, !store->location.is_single, full.encoding != SNAPSHOT_PLAIN, bytes, err);
}

bool store_write_add(struct store *store, const void *data, size_t bytes, struct usher_error *err)
{
    if (bytes > store->announced_bytes - store->given_bytes)
        return usher_error_set(err, "etcd sent more than the %" PRIu64 " bytes that it announced",
                               store->announced_bytes);
    store->given_bytes += bytes;
    if (store->s3 == NULL && store_should_abort(&store->limits, err))
        return false;
    return store->encoder != NULL ? encoder_add(store->encoder, data, bytes, err) : put(store, data, bytes, err);
}

bool store_write_commit(struct store *store, struct usher_error *err)
{
    if (store->given_bytes != store->announced_bytes)
        return usher_error_set(err, "etcd sent %" PRIu64 " of the %" PRIu64 " bytes that it announced",
                               store->given_bytes, store->announced_bytes);
    if (store->encoder != NULL && !encoder_end(store->encoder, err))
        return false;
    return store->s3 != NULL ? s3_write_commit(store->s3, err) : atomic_file_commit_new(&store->file, err);
}

void store_write_end(struct store *store)
{
    if (store->s3 != NULL)
        s3_write_end(store->s3);
    atomic_file_close(&store->file);
    encoder_free(store->encoder);
    store->encoder = NULL;
}

bool store_write_may_restart(struct store *store)
{
    struct stat entry;

    return store->s3 != NULL ? s3_write_may_restart(store->s3)
                             : !store->location.is_single && lstat(store->target.path, &entry) == 0;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */
bool store_read(const struct store *store, const struct store_location *from, const struct store_limits *limits,
                const struct source_sink *to, struct usher_error *err)
{
    return store->s3 != NULL ? s3_read(store->s3, from, limits, to, err) : store_file_read(from->path, limits, to, err);
}

bool store_receive(int fd, const char *label, const char *key_file, const struct store_limits *limits, const char *path,
                   const char *data_dir, struct store_result *out_result, struct usher_error *err)
{
    struct snapshot_reader reader;
    const struct source_sink sink = {.name = label, .content = {&reader, snapshot_reader_add}};
    bool is_done = snapshot_reader_begin(&reader, label, key_file, limits, path, err) &&
                   store_file_copy(fd, limits, &sink, err) && snapshot_reader_verify(&reader, err);

    if (is_done && data_dir != NULL && !restore_space_is_sufficient(data_dir, reader.result.bytes, err)) {
        reader.result.reason = REASON_STORE_NO_SPACE;
        is_done = false;
    }
    is_done = is_done && snapshot_reader_commit(&reader, err);
    *out_result = reader.result;
    snapshot_reader_done(&reader);
    return is_done;
}
