/* Finds the static credentials for S3. No file is cached, so a changed file takes effect with the next snapshot or
 * restore. */
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "s3_access.h"
#include "store_parts.h"
#include "usher/util/text_file.h"

enum { CREDENTIALS_BYTES = 64 * 1024, S3_PROBLEM_BYTES = 1200 };

#define BYTE_ORDER_MARK "\xef\xbb\xbf" /* written by some Windows editors */

/* Trims the whitespace that a file, a YAML block or an editor may have added. The value never appears in a message. */
static bool copy_secret(const char *name, const char *text, size_t length, char *out, size_t out_bytes,
                        struct usher_error *err)
{
    char what[S3_PROBLEM_BYTES];

    while (length > 0 && strchr(" \t\r\n", text[0]) != NULL)
        text++, length--;
    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        length--;
    for (size_t i = 0; i < length; i++)
        if ((unsigned char)text[i] <= ' ' || text[i] == '"' || text[i] == '\'') {
            snprintf(what, sizeof what, "%s contains a quote, a space or a line break", name);
            return store_refuse(err, what, "remove that character: the value must be only the credential itself");
        }
    if (length >= out_bytes) {
        snprintf(what, sizeof what, "%s is too long for an S3 credential", name);
        return store_refuse(err, what, "check its value");
    }
    memcpy(out, text, length);
    out[length] = '\0';
    return true;
}

static bool read_variable(char *const environment[], const char *name, char *out, size_t out_bytes,
                          struct usher_error *err)
{
    const char *text = s3_variable(environment, name);
    return copy_secret(name, text, strlen(text), out, out_bytes, err);
}

/* Parses a line NAME = VALUE in the profile's section. */
static bool parse_line(const char *line, size_t length, struct s3_access *out, struct usher_error *err)
{
    static const char *const names[] = {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"};
    const char *equals = memchr(line, '=', length);
    size_t name = equals != NULL ? (size_t)(equals - line) : 0;

    while (name > 0 && strchr(" \t", line[name - 1]) != NULL)
        name--;
    for (size_t i = 0; i < 3 && equals != NULL; i++)
        if (strlen(names[i]) == name && strncasecmp(line, names[i], name) == 0)
            return copy_secret(names[i], equals + 1, length - (size_t)(equals + 1 - line),
                               i == 0   ? out->key
                               : i == 1 ? out->secret
                                        : out->token,
                               i == 2 ? sizeof out->token : sizeof out->secret, err);
    return true;
}

/* If `profile` is NULL, the lines of all sections are used. */
static bool parse_profile(const char *text, const char *profile, struct s3_access *out, struct usher_error *err)
{
    bool is_ours = profile == NULL;
    size_t length;

    if (strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0)
        text += strlen(BYTE_ORDER_MARK);
    for (const char *line = text; *line != '\0'; line += length + (line[length] == '\n' ? 1 : 0)) {
        line += strspn(line, " \t");
        length = strcspn(line, "\n");
        if (line[0] == '[' && profile != NULL)
            is_ours = strncmp(line + 1, profile, strlen(profile)) == 0 && line[1 + strlen(profile)] == ']';
        else if (is_ours && !parse_line(line, length, out, err))
            return false;
    }
    return true;
}

static bool refuse_empty_profile(const char *path, const char *profile, struct usher_error *err)
{
    char what[S3_PROBLEM_BYTES];

    snprintf(what, sizeof what, "%.1000s has no credentials for the profile %.100s", path, profile);
    return store_refuse(err, what,
                        "add aws_access_key_id = KEY and aws_secret_access_key = SECRET under [PROFILE] in that file, "
                        "or select another profile with AWS_PROFILE");
}

static bool read_file(const char *path, const char *profile, struct s3_access *out, struct usher_error *err)
{
    struct bounded_text text;
    bool is_read = false;

    bounded_text_init(&text, CREDENTIALS_BYTES);
    switch (text_file_read(path, CREDENTIALS_BYTES, &text, err)) {
    case TEXT_FILE_READ:
        is_read = parse_profile(bounded_text_c(&text), profile, out, err) &&
                  (out->key[0] != '\0' || out->secret[0] != '\0' || refuse_empty_profile(path, profile, err));
        break;
    case TEXT_FILE_ABSENT:
        is_read =
            usher_error_set(err, "cannot read the access keys for S3: the credentials file %s does not exist", path);
        break;
    case TEXT_FILE_UNKNOWN:
    case TEXT_FILE_UNREADABLE:
        break;
    }
    s3_secret_text_done(&text);
    return is_read;
}

/* Credentials on standard input override those that this process was started with. They are kept until the command
 * exits, because the input can be read only once, and a restore opens two locations: its source, and the one that it
 * compares the source with. */
static bool read_stdin(struct s3_access *out, struct usher_error *err)
{
    static char text[CREDENTIALS_BYTES];

    if (text[0] == '\0')
        text[fread(text, 1, sizeof text - 1, stdin)] = '\0';
    return parse_profile(text, NULL, out, err);
}

static bool read_mounted_file(const char *directory, const char *name, char *out, size_t out_bytes,
                              struct usher_error *err)
{
    char path[PATH_BYTES + 64];
    struct bounded_text text;
    enum text_file_state state;
    bool is_read;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    bounded_text_init(&text, CREDENTIALS_BYTES);
    state = text_file_read(path, CREDENTIALS_BYTES, &text, err);
    is_read = (state == TEXT_FILE_READ || state == TEXT_FILE_ABSENT) &&
              copy_secret(path, bounded_text_c(&text), text.length_bytes, out, out_bytes, err);
    s3_secret_text_done(&text);
    return is_read;
}

/* The kubelet replaces all files at once, but that can happen between two reads: then the key ID has changed when it is
 * read again. */
static bool read_mounted_secret(const char *directory, struct s3_access *out, struct usher_error *err)
{
    char key[S3_KEY_BYTES];

    for (int attempt = 0; attempt < 3; attempt++) {
        if (!read_mounted_file(directory, "AWS_ACCESS_KEY_ID", out->key, sizeof out->key, err) ||
            !read_mounted_file(directory, "AWS_SECRET_ACCESS_KEY", out->secret, sizeof out->secret, err) ||
            !read_mounted_file(directory, "AWS_SESSION_TOKEN", out->token, sizeof out->token, err) ||
            !read_mounted_file(directory, "AWS_ACCESS_KEY_ID", key, sizeof key, err))
            return false;
        if (strcmp(key, out->key) == 0)
            return (out->key[0] != '\0' && out->secret[0] != '\0') ||
                   store_refuse(err, "the mounted Secret lacks the credentials for S3",
                                "give it the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    return usher_error_set(err, "the credentials in %s keep changing", directory);
}

/* The chart also passes the Secret as variables, for older images and plugins, and those go stale. It repeats the key
 * ID in S3_SECRET_INITIAL_KEY_ID: if AWS_ACCESS_KEY_ID differs from that, it was set on purpose (`kubectl exec -- env`,
 * `kubectl set env`). */
static bool is_overridden(char *const environment[])
{
    const char *initial = s3_variable(environment, "S3_SECRET_INITIAL_KEY_ID"),
               *key = s3_variable(environment, "AWS_ACCESS_KEY_ID");

    return initial[0] != '\0' && key[0] != '\0' && strcmp(initial, key) != 0;
}

static bool read_default_sources(const struct s3_settings *settings, char *const environment[], struct s3_access *out,
                                 struct usher_error *err)
{
    const char *profile = s3_variable(environment, "AWS_PROFILE"), *home = s3_variable(environment, "HOME");
    const char *file = settings->credentials_file;
    char default_file[PATH_BYTES];
    struct stat entry;

    if (stat(file, &entry) == 0 && S_ISDIR(entry.st_mode) && !is_overridden(environment))
        return read_mounted_secret(file, out, err);
    if (!read_variable(environment, "AWS_ACCESS_KEY_ID", out->key, sizeof out->key, err) ||
        !read_variable(environment, "AWS_SECRET_ACCESS_KEY", out->secret, sizeof out->secret, err) ||
        !read_variable(environment, "AWS_SESSION_TOKEN", out->token, sizeof out->token, err))
        return false;
    snprintf(default_file, sizeof default_file, "%s/.aws/credentials", home);
    if (file[0] == '\0' && home[0] != '\0' && settings->identity == S3_IDENTITY_UNKNOWN &&
        access(default_file, F_OK) == 0)
        file = default_file;
    if (out->key[0] == '\0' && out->secret[0] == '\0' && file[0] != '\0') {
        out->token[0] = '\0'; /* it belongs to different credentials */
        return read_file(file, profile[0] != '\0' ? profile : "default", out, err);
    }
    return true;
}

bool s3_credentials_read(const struct s3_settings *settings, char *const environment[], struct s3_access *out,
                         struct usher_error *err)
{
    if (!(strcmp(settings->credentials_file, "-") == 0 ? read_stdin(out, err)
                                                       : read_default_sources(settings, environment, out, err)))
        return false;
    return (out->key[0] == '\0') == (out->secret[0] == '\0') ||
           store_refuse(err, "the S3 credentials are incomplete",
                        "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}
