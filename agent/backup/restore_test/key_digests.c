/* A folded database has its keys in the order of their last change, so one pass over both is enough. */
#include "key_digests.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <string.h>

#include "usher/backup/fold/snapshot_history.h"

/* The fields are compared, and not their encoding, which depends on who wrote the record. */
struct key_digest {
    uint64_t revision, create_revision, version;
    int64_t lease;
    unsigned char key[SHA256_DIGEST_LENGTH], value[SHA256_DIGEST_LENGTH];
};

static bool digest_of(const struct change *put, struct key_digest *out, struct usher_error *err)
{
    *out = (struct key_digest){.revision = put->revision,
                               .create_revision = put->create_revision,
                               .version = put->version,
                               .lease = put->lease};
    if (EVP_Digest(put->key.at, put->key.bytes, out->key, NULL, EVP_sha256(), NULL) != 1 ||
        EVP_Digest(put->value.at, put->value.bytes, out->value, NULL, EVP_sha256(), NULL) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 of a key");
    return true;
}

static bool save(void *self, const struct change *change, struct usher_error *err)
{
    struct key_digests *digests = self;
    struct key_digest digest;

    if (change->is_delete)
        return true;
    digests->result.live++;
    return digest_of(change, &digest, err) && work_file_append(&digests->file, &digest, sizeof digest, err);
}

bool key_digests_save_live(struct key_digests *digests, const char *path, uint64_t revision, struct usher_error *err)
{
    const struct change_sink sink = {.self = digests, .take = save};

    return work_file_open(&digests->file, path, err) && snapshot_history_replay(path, 1, revision, &sink, err);
}

static bool read_first_unmatched(struct key_digests *digests, struct key_digest *out, struct usher_error *err)
{
    return work_file_read(&digests->file, digests->result.matched * sizeof *out, out, sizeof *out, err);
}

static bool compare(void *self, const struct change *change, struct usher_error *err)
{
    struct key_digests *digests = self;
    struct key_digest live, restored;

    if (change->is_delete)
        return true;
    digests->result.restored++;
    if (digests->result.matched == digests->result.live)
        return true;
    if (!read_first_unmatched(digests, &live, err) || !digest_of(change, &restored, err))
        return false;
    if (memcmp(&live, &restored, sizeof live) == 0)
        digests->result.matched++;
    return true;
}

bool key_digests_compare_restored(struct key_digests *digests, const char *path, struct usher_error *err)
{
    const struct change_sink sink = {.self = digests, .take = compare};
    struct key_digest unmatched = {0};

    if (!snapshot_history_replay(path, 1, UINT64_MAX, &sink, err))
        return false;
    if (digests->result.matched < digests->result.live && !read_first_unmatched(digests, &unmatched, err))
        return false;
    digests->result.unmatched_revision = unmatched.revision;
    return true;
}
