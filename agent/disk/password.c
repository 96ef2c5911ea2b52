#include "usher/disk/password.h"

#include <crypt.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/disk/data_health.h"
#include "usher/disk/snapshot_checksum.h"
#include "usher/util/text_file.h"

bool password_read(const struct tls_settings *settings, char out[NAME_BYTES])
{
    struct bounded_text text = {.max_bytes = NAME_BYTES - 1};
    bool is_read;

    if (settings->password_file[0] == '\0') {
        memcpy(out, settings->password, NAME_BYTES);
        return out[0] != '\0';
    }
    is_read = text_file_read(settings->password_file, NAME_BYTES - 1, &text, NULL) == TEXT_FILE_READ;
    if (is_read) {
        size_t length = strcspn(bounded_text_c(&text), "\r\n");
        memcpy(out, bounded_text_c(&text), length);
        out[length] = '\0';
        OPENSSL_cleanse(text.data, text.length_bytes);
    }
    bounded_text_done(&text);
    return is_read && out[0] != '\0';
}

/* Hashes `password` with the cost and the salt of the hash `like`. */
static bool hash_like(const char *password, const char *like, char out[PASSWORD_HASH_BYTES])
{
    struct crypt_data *state = calloc(1, sizeof *state);
    const char *computed = state != NULL ? crypt_rn(password, like, state, sizeof *state) : NULL;
    bool is_hashed = computed != NULL && strlen(computed) == PASSWORD_HASH_BYTES - 1;

    if (is_hashed)
        memcpy(out, computed, PASSWORD_HASH_BYTES);
    if (state != NULL)
        OPENSSL_cleanse(state, sizeof *state);
    free(state);
    return is_hashed;
}

enum tri password_matches_snapshot(const struct tls_settings *settings, const char *path)
{
    char password[NAME_BYTES], hash[PASSWORD_HASH_BYTES];
    struct stored_password stored;
    enum tri matches = TRI_UNKNOWN;

    if (settings->user[0] != '\0' && password_read(settings, password))
        matches = data_file_password(path, settings->user, &stored);
    if (matches == TRI_YES && !hash_like(password, stored.hash, hash))
        matches = TRI_UNKNOWN;
    if (matches == TRI_YES && strcmp(hash, stored.hash) != 0)
        matches = TRI_NO;
    OPENSSL_cleanse(password, sizeof password);
    return matches;
}

/* A hash has a fixed length, so nothing else in the database moves. Keeping the salt makes the result repeatable. */
static bool reset_user(int fd, const char *path, const char *user, const char *password,
                       char changed[PASSWORD_USERS_BYTES], struct usher_error *err)
{
    char hash[PASSWORD_HASH_BYTES];
    struct stored_password stored;
    enum tri has_password = data_file_password(path, user, &stored);

    if (has_password == TRI_NO)
        return true;
    if (has_password != TRI_YES || !hash_like(password, stored.hash, hash))
        return usher_error_set(err, "the snapshot has no readable bcrypt hash for the user %s", user);
    if (strcmp(hash, stored.hash) == 0)
        return true;
    text_append(changed, PASSWORD_USERS_BYTES, " and ", "%s", user);
    return pwrite(fd, hash, sizeof hash - 1, (off_t)stored.at) == (ssize_t)sizeof hash - 1 ||
           usher_error_errno(err, errno, "cannot write %s", path);
}

static bool reset_users(const char *path, const char *user, const char *password, char changed[PASSWORD_USERS_BYTES],
                        struct usher_error *err)
{
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    bool is_done;

    if (fd < 0)
        return usher_error_errno(err, errno, "cannot open %s", path);
    is_done = reset_user(fd, path, "root", password, changed, err) &&
              (strcmp(user, "root") == 0 || reset_user(fd, path, user, password, changed, err)) &&
              (changed[0] == '\0' || snapshot_checksum_renew(fd, err));
    close(fd);
    return is_done;
}

bool password_reset_in_snapshot(const struct tls_settings *settings, const char *path,
                                char out_users[PASSWORD_USERS_BYTES], struct usher_error *err)
{
    char password[NAME_BYTES], changed[PASSWORD_USERS_BYTES] = "";
    bool is_done = settings->user[0] == '\0';

    if (!is_done && !password_read(settings, password))
        usher_error_set(err, "the agent's password cannot be read, or is empty (--password-file)");
    else if (!is_done)
        is_done = reset_users(path, settings->user, password, changed, err);
    OPENSSL_cleanse(password, sizeof password);
    if (!is_done)
        return usher_error_wrap(err, "cannot reset root's password in the copy of the snapshot");
    memcpy(out_users, changed, sizeof changed);
    return true;
}
