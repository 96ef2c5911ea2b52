#include "usher/volume/password.h"

#include <crypt.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/util/typed_text.h"
#include "usher/volume/data_health.h"
#include "usher/volume/snapshot_checksum.h"

enum { FILE_BYTES = 4 * NAME_BYTES }; /* UTF-16 is longer */

/* etcd's API takes only UTF-8. */
static bool copy_password(const char *text, const char *ends, char out[NAME_BYTES])
{
    size_t length = strcspn(text, ends);
    json_t *utf8 = length > 0 && length < NAME_BYTES ? json_stringn(text, length) : NULL;

    if (utf8 == NULL)
        return false;
    OPENSSL_cleanse((char *)json_string_value(utf8), length);
    json_decref(utf8);
    memcpy(out, text, length);
    out[length] = '\0';
    return true;
}

bool password_forms_read(const struct tls_settings *settings, struct password_forms *out, struct usher_error *err)
{
    const char *path = settings->password_file;
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    enum text_file_state state;
    bool is_read;

    *out = (struct password_forms){0};
    if (path[0] == '\0') {
        (void)copy_password(typed_text_skip_mark(settings->password), "\r\n", out->form[1]);
        is_read = copy_password(settings->password, "", out->form[0]) ||
                  usher_error_set(err, "the password is empty, or is not UTF-8");
    } else if ((state = text_file_read(path, FILE_BYTES, &text, err)) == TEXT_FILE_READ) {
        (void)copy_password(bounded_text_c(&text), "\r\n", out->form[1]);
        is_read =
            (typed_text_decode(&text) && copy_password(bounded_text_c(&text), "\r\n", out->form[0])) ||
            usher_error_set(err, "the password file's first line is empty, too long, or not UTF-8 or UTF-16: %s", path);
    } else {
        is_read = state == TEXT_FILE_ABSENT && usher_error_set(err, "the password file does not exist: %s", path);
    }
    if (text.data != NULL)
        OPENSSL_cleanse(text.data, text.length_bytes);
    bounded_text_done(&text);
    out->count = out->form[1][0] != '\0' && strcmp(out->form[0], out->form[1]) != 0 ? 2 : 1;
    return is_read;
}

bool password_logins_read(const struct tls_settings *settings, struct password_forms *out, struct usher_error *err)
{
    struct tls_settings previous = {0};
    struct password_forms forms;
    int length = snprintf(previous.password_file, PATH_BYTES, "%s.previous", settings->password_file);

    if (!password_forms_read(settings, out, err))
        return false;
    if (settings->password_file[0] != '\0' && length < PATH_BYTES && password_forms_read(&previous, &forms, NULL)) {
        memcpy(&out->form[out->count], forms.form, forms.count * NAME_BYTES);
        out->count += forms.count;
    }
    OPENSSL_cleanse(&forms, sizeof forms);
    return true;
}

bool password_read(const struct tls_settings *settings, size_t form, char out[NAME_BYTES], struct usher_error *err)
{
    struct password_forms forms;
    bool is_read = password_logins_read(settings, &forms, err);

    if (is_read)
        memcpy(out, forms.form[form % forms.count], NAME_BYTES);
    OPENSSL_cleanse(&forms, sizeof forms);
    return is_read;
}

/* The texts are short, because they share one field with etcd's error. */
const char *password_oddity(const struct tls_settings *settings)
{
    struct password_forms forms;
    bool is_read = password_forms_read(settings, &forms, NULL);
    const char *oddity = NULL;

    if (is_read && forms.count > 1)
        oddity = settings->password_file[0] == '\0' ? "has a byte-order mark or line end"
                                                    : "has a byte-order mark or is UTF-16";
    else if (is_read && typed_text_hint(forms.form[0]) != NULL)
        oddity = "has quotes or spaces around it";
    OPENSSL_cleanse(&forms, sizeof forms);
    return oddity;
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

static enum tri matches_hash(const struct password_forms *forms, const char *stored)
{
    char hash[PASSWORD_HASH_BYTES];

    for (size_t i = 0; i < forms->count; i++) {
        if (!hash_like(forms->form[i], stored, hash))
            return TRI_UNKNOWN;
        if (strcmp(hash, stored) == 0)
            return TRI_YES;
    }
    return TRI_NO;
}

enum tri password_matches_snapshot(const struct tls_settings *settings, const char *path)
{
    struct password_forms forms;
    struct stored_password stored;
    enum tri matches = TRI_UNKNOWN;

    if (settings->user[0] != '\0' && password_forms_read(settings, &forms, NULL))
        matches = data_file_password(path, settings->user, &stored);
    if (matches == TRI_YES)
        matches = matches_hash(&forms, stored.hash);
    OPENSSL_cleanse(&forms, sizeof forms);
    return matches;
}

/* A hash has a fixed length, so nothing else in the database moves. Keeping the salt makes the result repeatable. */
static bool reset_user(int fd, const char *path, const char *user, const struct password_forms *forms,
                       char changed[PASSWORD_USERS_BYTES], struct usher_error *err)
{
    char hash[PASSWORD_HASH_BYTES];
    struct stored_password stored;
    enum tri has_password = data_file_password(path, user, &stored);

    if (has_password == TRI_NO)
        return true;
    if (has_password != TRI_YES || !hash_like(forms->form[0], stored.hash, hash))
        return usher_error_set(err, "the snapshot has no readable bcrypt hash for the user %s", user);
    if (strcmp(hash, stored.hash) == 0 || (forms->count > 1 && matches_hash(forms, stored.hash) == TRI_YES))
        return true;
    text_append(changed, PASSWORD_USERS_BYTES, " and ", "%s", user);
    return pwrite(fd, hash, sizeof hash - 1, (off_t)stored.at) == (ssize_t)sizeof hash - 1 ||
           usher_error_errno(err, errno, "cannot write %s", path);
}

static bool reset_users(const char *path, const char *user, const struct password_forms *forms,
                        char changed[PASSWORD_USERS_BYTES], struct usher_error *err)
{
    int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    bool is_done;

    if (fd < 0)
        return usher_error_errno(err, errno, "cannot open %s", path);
    is_done = reset_user(fd, path, "root", forms, changed, err) &&
              (strcmp(user, "root") == 0 || reset_user(fd, path, user, forms, changed, err)) &&
              (changed[0] == '\0' || snapshot_checksum_renew(fd, err));
    close(fd);
    return is_done;
}

bool password_reset_in_snapshot(const struct tls_settings *settings, const char *path,
                                char out_users[PASSWORD_USERS_BYTES], struct usher_error *err)
{
    struct password_forms forms;
    char changed[PASSWORD_USERS_BYTES] = "";
    bool is_done = settings->user[0] == '\0' || (password_forms_read(settings, &forms, err) &&
                                                 reset_users(path, settings->user, &forms, changed, err));

    OPENSSL_cleanse(&forms, sizeof forms);
    if (!is_done)
        return usher_error_wrap(err, "cannot reset root's password in the copy of the snapshot");
    memcpy(out_users, changed, sizeof changed);
    return true;
}
