#include "usher/disk/password.h"

#include <crypt.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "usher/disk/data_health.h"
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

static enum tri has_hash(const char *password, const char *hash)
{
    struct crypt_data *state = calloc(1, sizeof *state);
    const char *computed = state != NULL ? crypt_rn(password, hash, state, sizeof *state) : NULL;
    enum tri is_equal = computed == NULL ? TRI_UNKNOWN : strcmp(computed, hash) == 0 ? TRI_YES : TRI_NO;

    if (state != NULL)
        OPENSSL_cleanse(state, sizeof *state);
    free(state);
    return is_equal;
}

enum tri password_matches_snapshot(const struct tls_settings *settings, const char *path)
{
    char password[NAME_BYTES], hash[PASSWORD_HASH_BYTES];
    enum tri matches = TRI_UNKNOWN;

    if (settings->user[0] != '\0' && password_read(settings, password))
        matches = data_file_password_hash(path, settings->user, hash);
    if (matches == TRI_YES)
        matches = has_hash(password, hash);
    OPENSSL_cleanse(password, sizeof password);
    return matches;
}
