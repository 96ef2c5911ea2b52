/* Reads --decryption-key. A regular file is read for each use, so that its keys are in memory only briefly. */
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "age.h"
#include "backup/store/store_parts.h"

enum { LINE_BYTES = 4096, TEXT_BYTES = 64 * 1024, WAIT_MS = 10 * 60 * 1000 /* a person may be fetching the key */ };

/* From standard input or a pipe, which can be read only once. Erased when the process exits. */
static struct age_keys kept;

static void erase_kept(void) { OPENSSL_cleanse(&kept, sizeof kept); }

/* Byte by byte, because a snapshot may follow on standard input. Skipping zeros accepts UTF-16 from PowerShell. */
static bool read_keys(int fd, bool stops_at_key, const struct store_limits *limits, struct age_keys *keys,
                      struct usher_error *err)
{
    struct store_limits patient = *limits;
    char line[LINE_BYTES];
    size_t used = 0;
    bool is_good = true, is_over = false;

    patient.silence_ms = WAIT_MS;
    for (size_t count = 0; is_good && !is_over && count < TEXT_BYTES && used < sizeof line; count++) {
        ssize_t bytes;

        is_good = store_file_wait(fd, "the key", &patient, err);
        if (!is_good)
            break;
        bytes = read(fd, line + used, 1);
        if (bytes < 0) {
            is_good = errno == EINTR || errno == EAGAIN || usher_error_set(err, "%s", strerror(errno));
        } else if (bytes > 0 && line[used] != '\n') {
            used += line[used] != '\0' ? 1 : 0;
        } else {
            line[used] = '\0';
            used = 0;
            is_good = age_private_keys_add(keys, line, err);
            is_over = bytes == 0 || (stops_at_key && keys->count > 0);
        }
    }
    OPENSSL_cleanse(line, sizeof line);
    return is_good && (keys->count > 0 ||
                       usher_error_set(err, "it has no line that starts with AGE-SECRET-KEY-1. A public key cannot "
                                            "decrypt, and SSH keys and key files with a passphrase are not read"));
}

static bool read_input(const struct store_limits *limits, struct age_keys *keys, struct usher_error *err)
{
    struct termios before, silent;
    bool is_read;

    if (tcgetattr(STDIN_FILENO, &before) != 0)
        return read_keys(STDIN_FILENO, true, limits, keys, err);
    silent = before;
    silent.c_lflag &= ~(tcflag_t)ECHO;
    if (tcsetattr(STDIN_FILENO, TCSANOW, &silent) != 0)
        return usher_error_errno(err, errno, "cannot turn off the terminal's echo");
    fputs("Private key (AGE-SECRET-KEY-1..., not shown): ", stderr);
    is_read = read_keys(STDIN_FILENO, true, limits, keys, err);
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before); /* further pasted keys must not reach the shell */
    fputc('\n', stderr);
    return is_read;
}

static bool read_file(const char *path, const struct store_limits *limits, struct age_keys *keys, bool *out_is_regular,
                      struct usher_error *err)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct stat entry;
    bool is_read;

    if (fd < 0)
        return usher_error_set(err, "%s", strerror(errno));
    *out_is_regular = fstat(fd, &entry) == 0 && S_ISREG(entry.st_mode);
    is_read = read_keys(fd, false, limits, keys, err);
    close(fd);
    return is_read;
}

bool decryption_key_read(const char *key_file, const struct store_limits *limits, struct age_keys *out,
                         struct usher_error *err)
{
    bool is_input = strcmp(key_file, "-") == 0, is_regular = false;
    struct usher_error why = {0};
    char cause[MESSAGE_BYTES / 4];

    *out = kept;
    if (kept.count > 0)
        return true;
    if (key_file[0] == '\0') {
        usher_error_set(err, "no private key was given");
    } else if (!(is_input ? read_input(limits, out, &why) : read_file(key_file, limits, out, &is_regular, &why))) {
        usher_error_set(err, "cannot read a private key from %s", is_input ? "standard input" : key_file);
        message_quote(&why.message, cause, sizeof cause);
        usher_error_seen(err, "%s", cause);
    } else {
        if (!is_regular && atexit(erase_kept) == 0)
            kept = *out;
        return true;
    }
    return usher_error_next(err, "%s", reason_remedy(REASON_STORE_KEY_MISSING));
}

bool store_read_key_input(const char *key_file, const struct store_limits *limits, struct usher_error *err)
{
    struct age_keys keys;
    bool is_read = strcmp(key_file, "-") != 0 || decryption_key_read(key_file, limits, &keys, err);

    OPENSSL_cleanse(&keys, sizeof keys);
    return is_read;
}
