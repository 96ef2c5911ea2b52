#include "usher/disk/volume_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <unistd.h>

#include "bolt_format.h"
#include "data_paths.h"
#include "usher/disk/data_health.h"

enum { CHUNK_BYTES = 64 * 1024 };

static bool copy_pages(int fd, uint64_t all_bytes, EVP_MD_CTX *sum, const struct volume_sink *sink,
                       struct deadline deadline, struct usher_error *err)
{
    static char chunk[CHUNK_BYTES];

    for (uint64_t at = 0; at < all_bytes;) {
        size_t wanted = all_bytes - at < sizeof chunk ? (size_t)(all_bytes - at) : sizeof chunk;
        ssize_t bytes = pread(fd, chunk, wanted, (off_t)at);
        if (bytes < 0)
            return usher_error_errno(err, errno, "cannot read the database");
        if (bytes == 0)
            return usher_error_set(err, "the database is truncated: the file is shorter than its meta page states");
        if (deadline_is_over(deadline))
            return usher_error_set(err, "timed out while copying the database");
        at += (uint64_t)bytes;
        if (EVP_DigestUpdate(sum, chunk, (size_t)bytes) != 1)
            return usher_error_set(err, "cannot compute the SHA-256 checksum");
        if (!sink->take(sink->self, chunk, (size_t)bytes, all_bytes - at, err))
            return false;
    }
    return true;
}

/* bbolt never overwrites the pages of its last commit, so the copy is consistent unless another commit intervenes. */
static bool copy_all(int fd, EVP_MD_CTX *sum, const struct volume_sink *sink, struct deadline deadline,
                     struct usher_error *err)
{
    struct bolt_meta before, after;
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned digest_bytes = 0;

    if (bolt_pages_read(fd, deadline, err) != DATA_INTACT || !bolt_meta_of_file(fd, &before))
        return usher_error_wrap(err, "the database on this volume failed verification");
    if (!copy_pages(fd, before.page_count * before.page_bytes, sum, sink, deadline, err))
        return false;
    if (!bolt_meta_of_file(fd, &after) || after.transaction != before.transaction) {
        usher_error_set(err, "etcd wrote to the database while it was being copied");
        return usher_error_next(
            err,
            "if the cluster has a quorum, take the snapshot without --from-volume; otherwise stop this etcd first");
    }
    if (EVP_DigestFinal_ex(sum, digest, &digest_bytes) != 1)
        return usher_error_set(err, "cannot compute the SHA-256 checksum");
    return sink->take(sink->self, digest, digest_bytes, 0, err);
}

bool volume_copy(const char *data_dir, const struct volume_sink *sink, struct deadline deadline,
                 struct usher_error *err)
{
    EVP_MD_CTX *sum = EVP_MD_CTX_new();
    char path[PATH_TEXT_BYTES];
    bool is_copied;
    int fd;

    data_path_of_database(data_dir, path);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        is_copied = usher_error_errno(err, errno, "cannot read %s", path);
    else if (sum == NULL || EVP_DigestInit_ex(sum, EVP_sha256(), NULL) != 1)
        is_copied = usher_error_set(err, "out of memory");
    else
        is_copied = copy_all(fd, sum, sink, deadline, err);
    if (fd >= 0)
        close(fd);
    EVP_MD_CTX_free(sum);
    return is_copied;
}
