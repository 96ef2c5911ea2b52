#include "usher/volume/snapshot_checksum.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum { CHUNK_BYTES = 32 * 1024 };

bool snapshot_checksum_init(struct snapshot_checksum *sum, struct usher_error *err)
{
    *sum = (struct snapshot_checksum){.sum = EVP_MD_CTX_new()};
    return (sum->sum != NULL && EVP_DigestInit_ex(sum->sum, EVP_sha256(), NULL) == 1) ||
           usher_error_set(err, "out of memory");
}

/* Holds back the last 32 bytes, because they may be the checksum, which does not cover itself. */
bool snapshot_checksum_add(struct snapshot_checksum *sum, const void *data, size_t bytes, struct usher_error *err)
{
    const unsigned char *chunk = data;
    size_t all = sum->last_bytes + bytes, summed = all > SNAPSHOT_CHECKSUM_BYTES ? all - SNAPSHOT_CHECKSUM_BYTES : 0;
    size_t of_last = summed < sum->last_bytes ? summed : sum->last_bytes, of_chunk = summed - of_last;

    if (EVP_DigestUpdate(sum->sum, sum->last, of_last) != 1 || EVP_DigestUpdate(sum->sum, chunk, of_chunk) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 checksum");
    sum->last_bytes -= of_last;
    memmove(sum->last, sum->last + of_last, sum->last_bytes);
    memcpy(sum->last + sum->last_bytes, chunk + of_chunk, bytes - of_chunk);
    sum->last_bytes += bytes - of_chunk;
    sum->bytes += bytes;
    return true;
}

bool snapshot_checksum_matches(struct snapshot_checksum *sum)
{
    unsigned char digest[EVP_MAX_MD_SIZE];

    return sum->bytes > SNAPSHOT_CHECKSUM_BYTES && EVP_DigestFinal_ex(sum->sum, digest, NULL) == 1 &&
           memcmp(digest, sum->last, SNAPSHOT_CHECKSUM_BYTES) == 0;
}

void snapshot_checksum_done(struct snapshot_checksum *sum)
{
    EVP_MD_CTX_free(sum->sum);
    sum->sum = NULL;
}

static bool add_file(struct snapshot_checksum *sum, int fd, struct usher_error *err)
{
    unsigned char chunk[CHUNK_BYTES];
    ssize_t bytes;

    while ((bytes = pread(fd, chunk, sizeof chunk, (off_t)sum->bytes)) > 0)
        if (!snapshot_checksum_add(sum, chunk, (size_t)bytes, err))
            return false;
    return bytes == 0 || usher_error_errno(err, errno, "cannot read the snapshot");
}

static bool write_checksum(struct snapshot_checksum *sum, int fd, struct usher_error *err)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    off_t at = (off_t)(sum->bytes - sum->last_bytes);

    if (EVP_DigestFinal_ex(sum->sum, digest, NULL) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 checksum");
    return (pwrite(fd, digest, SNAPSHOT_CHECKSUM_BYTES, at) == SNAPSHOT_CHECKSUM_BYTES && fsync(fd) == 0) ||
           usher_error_errno(err, errno, "cannot write the snapshot's checksum");
}

bool snapshot_checksum_renew(int fd, struct usher_error *err)
{
    struct snapshot_checksum sum;
    bool is_done = snapshot_checksum_init(&sum, err) && add_file(&sum, fd, err) && write_checksum(&sum, fd, err);

    snapshot_checksum_done(&sum);
    return is_done;
}
