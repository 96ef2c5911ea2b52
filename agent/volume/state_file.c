#include "usher/volume/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/data_paths.h"

enum { FILE_VERSION = 1, FILE_BYTES = 64 * 1024, FILE_MODE = 0640 };

static void path_of(const char *data_dir, char out[PATH_TEXT_BYTES])
{
    snprintf(out, PATH_TEXT_BYTES, "%s/usher.json", data_dir);
}

/* Requires both IDs or no pair. Ignoring a partial `left` mark would restart a removed member's data, and ignoring a
 * partial join record would orphan a learner. */
static bool read_pair(const json_t *root, const char *key, struct cluster_id *out_cluster, struct member_id *out_member)
{
    const json_t *pair = json_object_get(root, key);

    if (pair == NULL)
        return true;
    return json_is_object(pair) && json_read_id(pair, "cluster-id", &out_cluster->value) &&
           json_read_id(pair, "member-id", &out_member->value) && cluster_id_is_known(*out_cluster) &&
           member_id_is_known(*out_member);
}

static bool read_lists(const json_t *root, struct state_file *out)
{
    const json_t *voters = json_object_get(root, "voters"), *value;
    size_t i, url_count = 0;

    if ((voters != NULL && !json_is_array(voters)) ||
        !json_read_urls(root, "voter-urls", MEMBERS_MAX, out->voter_urls, &url_count) ||
        !json_read_urls(root, "endpoints", REMEMBERED_MAX, out->endpoints, &out->endpoint_count) ||
        !json_read_urls(root, "peer-urls", MEMBER_URLS_MAX, out->registered.url, &out->registered.count))
        return false;
    json_array_foreach (voters, i, value) {
        if (i >= MEMBERS_MAX || !json_is_string(value) || !id_from_hex(json_string_value(value), &out->voters[i].value))
            return false;
        out->voter_count = i + 1;
    }
    if (url_count != out->voter_count) /* the URLs cannot be matched to the voters */
        memset(out->voter_urls, 0, sizeof out->voter_urls);
    return true;
}

static bool read_root(const json_t *root, struct state_file *out)
{
    return json_read_bool(root, "nonce-used", &out->nonce_was_used) &&
           json_read_bool(root, "was-voter", &out->was_voter) &&
           json_read_bool(root, "stopped-for-restore", &out->is_stopped_for_restore) &&
           json_read_text(root, "namespace", out->pod_namespace, sizeof out->pod_namespace) &&
           json_read_text(root, "slot", out->slot, sizeof out->slot) &&
           json_read_text(root, "nonce", out->nonce, sizeof out->nonce) &&
           json_read_id(root, "cluster-id", &out->cluster.value) &&
           read_pair(root, "join-record", &out->join_record.cluster, &out->join_record.member) &&
           read_pair(root, "rollback", &out->rollback.cluster, &out->rollback.member) &&
           json_read_bool(root, "rollback-lists-member", &out->rollback.forbids_start) &&
           read_pair(root, "left", &out->left.cluster, &out->left.member) && read_lists(root, out);
}

enum state_file_result state_file_read(const char *data_dir, struct state_file *out, struct usher_error *err)
{
    struct state_file *file = calloc(1, sizeof *file);
    enum state_file_result state = STATE_FILE_UNREADABLE;
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    json_error_t problem;
    json_t *root = NULL;
    char path[PATH_TEXT_BYTES];

    path_of(data_dir, path);
    switch (file == NULL ? TEXT_FILE_UNREADABLE : text_file_read(path, FILE_BYTES, &text, err)) {
    case TEXT_FILE_ABSENT: state = STATE_FILE_ABSENT; break;
    case TEXT_FILE_READ:
        root = json_loadb(bounded_text_c(&text), text.length_bytes, JSON_REJECT_DUPLICATES, &problem);
        if (!json_is_object(root))
            usher_error_set(err, "%s is not a valid JSON object: %s", path,
                            root == NULL ? problem.text : "found another JSON type");
        else if (json_integer_value(json_object_get(root, "version")) != FILE_VERSION)
            usher_error_set(err, "%s has an unsupported format version; a newer etcd-usher may have written it", path);
        else if (!read_root(root, file))
            usher_error_set(err, "%s contains an invalid value", path);
        else
            state = STATE_FILE_READ;
        break;
    case TEXT_FILE_UNREADABLE:
    case TEXT_FILE_UNKNOWN: break;
    }
    if (state == STATE_FILE_READ)
        *out = *file;
    json_decref(root);
    bounded_text_done(&text);
    free(file);
    return state;
}

static bool put_pair(json_t *root, const char *key, struct cluster_id cluster, struct member_id member)
{
    if (!member_id_is_known(member))
        return true;
    if (!cluster_id_is_known(cluster)) /* read_pair() would reject it */
        return false;
    return json_object_set_new(root, key,
                               json_pack("{s:o, s:o}", "cluster-id", json_hex_id(cluster.value), "member-id",
                                         json_hex_id(member.value))) == 0;
}

static bool put_urls(json_t *root, const char *key, const char (*urls)[URL_BYTES], size_t count)
{
    json_t *array = json_array();
    bool is_put = json_object_set_new(root, key, array) == 0;

    for (size_t i = 0; is_put && i < count; i++)
        is_put = json_array_append_new(array, json_string(urls[i])) == 0;
    return is_put;
}

static bool put_lists(json_t *root, const struct state_file *file)
{
    json_t *voters = json_array();
    bool is_put = json_object_set_new(root, "voters", voters) == 0;

    for (size_t i = 0; is_put && i < file->voter_count; i++)
        is_put = json_array_append_new(voters, json_hex_id(file->voters[i].value)) == 0;
    return is_put && put_urls(root, "voter-urls", file->voter_urls, file->voter_count) &&
           put_urls(root, "endpoints", file->endpoints, file->endpoint_count) &&
           put_urls(root, "peer-urls", file->registered.url, file->registered.count);
}

/* Returns NULL if any field cannot be encoded, because omitting it silently would lose state. */
static json_t *render(const struct state_file *file)
{
    json_t *root =
        json_pack("{s:i, s:s, s:s, s:b, s:b}", "version", (int)FILE_VERSION, "namespace", file->pod_namespace, "slot",
                  file->slot, "nonce-used", (int)file->nonce_was_used, "was-voter", (int)file->was_voter);
    bool is_put =
        root != NULL &&
        (!cluster_id_is_known(file->cluster) ||
         json_object_set_new(root, "cluster-id", json_hex_id(file->cluster.value)) == 0) &&
        put_pair(root, "join-record", file->join_record.cluster, file->join_record.member) &&
        put_pair(root, "left", file->left.cluster, file->left.member) &&
        put_pair(root, "rollback", file->rollback.cluster, file->rollback.member) &&
        (!file->rollback.forbids_start || json_object_set_new(root, "rollback-lists-member", json_true()) == 0) &&
        (file->nonce[0] == '\0' || json_object_set_new(root, "nonce", json_string(file->nonce)) == 0) &&
        (!file->is_stopped_for_restore || json_object_set_new(root, "stopped-for-restore", json_true()) == 0) &&
        put_lists(root, file);

    if (is_put)
        return root;
    json_decref(root);
    return NULL;
}

static bool with_hint(bool is_done, struct usher_error *err)
{
    return is_done ||
           usher_error_wrap(
               err, "the agent needs write permission on the data directory (etcd's UID and GID, or a common fsGroup)");
}

bool state_file_can_write(const char *data_dir, struct usher_error *err)
{
    char path[PATH_TEXT_BYTES];

    path_of(data_dir, path);
    return with_hint(text_file_can_write(path, FILE_BYTES, err), err);
}

/* A full disk has no space for a temporary file, and a removed member's data, which fills it, is deleted only after it
 * is marked here. So overwrite the blocks that the file already has, and pad with spaces, which JSON allows. */
static bool write_in_place(const char *path, const char *text, size_t length_bytes)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    char padded[FILE_BYTES];
    struct stat entry;
    bool is_written = false;

    if (fd < 0)
        return false;
    if (fstat(fd, &entry) == 0 && S_ISREG(entry.st_mode) && entry.st_nlink == 1 && entry.st_size <= FILE_BYTES &&
        (off_t)length_bytes <= entry.st_blocks * 512 && length_bytes <= sizeof padded) {
        size_t padded_bytes = (size_t)entry.st_size > length_bytes ? (size_t)entry.st_size : length_bytes;
        memset(padded, ' ', sizeof padded);
        memcpy(padded, text, length_bytes);
        is_written = text_file_write_all(fd, padded, padded_bytes) && fsync(fd) == 0;
    }
    close(fd);
    return is_written;
}

bool state_file_preserve(const char *data_dir, char *out_kept, size_t kept_bytes, struct usher_error *err)
{
    char path[PATH_TEXT_BYTES];

    path_of(data_dir, path);
    for (unsigned n = 1; n < 100; n++) {
        snprintf(out_kept, kept_bytes, "%s.kept-%u", path, n);
        if (link(path, out_kept) == 0 || errno == ENOENT)
            return true;
        if (errno != EEXIST) /* a file system without hard links */
            return rename(path, out_kept) == 0 ||
                   usher_error_errno(err, errno, "cannot preserve %s as %s", path, out_kept);
    }
    return usher_error_set(err, "cannot preserve %s: 99 earlier copies (.kept-N) already exist", path);
}

bool state_file_write(const char *data_dir, const struct state_file *file, struct usher_error *err)
{
    char path[PATH_TEXT_BYTES];
    json_t *root = render(file);
    char *dump = root == NULL ? NULL : json_dumps(root, JSON_INDENT(2));
    bool is_written;

    json_decref(root);
    if (dump == NULL)
        return usher_error_set(err, "cannot encode usher.json: a name is not valid UTF-8, or out of memory");
    path_of(data_dir, path);
    is_written = text_file_write(path, dump, strlen(dump), FILE_MODE, true, err);
    if (!is_written && data_dir_free_bytes(data_dir) >= 0 && data_dir_free_bytes(data_dir) < FILE_BYTES)
        is_written = write_in_place(path, dump, strlen(dump));
    free(dump);
    return with_hint(is_written, err);
}
