#include "history_source.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A user may be slow to start the upload through kubectl. */
enum { STDIN_SILENCE_MS = 10 * 60 * 1000 };

const char *scratch_parent(const struct settings *settings)
{
    const char *temporary = getenv("TMPDIR");

    if (access(settings->data_dir, W_OK | X_OK) == 0)
        return settings->data_dir;
    return temporary != NULL && temporary[0] != '\0' && strlen(temporary) < PATH_BYTES ? temporary : "/tmp";
}

bool scratch_open(const struct settings *settings, struct scratch *out, struct usher_error *err)
{
    return scratch_create(scratch_parent(settings), out, err);
}

bool history_receive(const struct admin_command *admin, struct store_limits limits, const char *path,
                     enum reason *out_reason, struct usher_error *err)
{
    struct store_result result = {0};
    bool is_received;

    limits.silence_ms = STDIN_SILENCE_MS;
    is_received = store_receive(STDIN_FILENO, "standard input", admin->settings->encoding.key_file, &limits, path, NULL,
                                &result, err);
    *out_reason = result.reason;
    return is_received;
}
