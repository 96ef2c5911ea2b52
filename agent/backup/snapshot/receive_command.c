/* `etcd-usher receive [FILE] <SNAPSHOT`: saves a snapshot on a pod's volume, where a restore finds it. `kubectl exec`
 * can lose the end of a large file and still exit with 0, so FILE appears only after the snapshot was verified. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/backup/entry_points.h"
#include "usher/backup/store/store.h"
#include "usher/cli/command.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/util/age_key.h"

enum { IDLE_TIMEOUT_MS = 10 * 60 * 1000 }; /* the sender may be a slow pipeline, or wait for a passphrase */

struct arguments {
    const char *path; /* NULL = the default */
    const char *key_file;
    bool wants_json;
};

static bool read_arguments(int argc, char *argv[], struct arguments *out)
{
    for (int i = 1; i < argc; i++) {
        const char *format = NULL;
        if (strncmp(argv[i], "--output=", strlen("--output=")) == 0)
            format = argv[i] + strlen("--output=");
        else if (strcmp(argv[i], "--output") == 0 && i + 1 < argc)
            format = argv[++i];
        else if (strncmp(argv[i], "--decryption-key=", strlen("--decryption-key=")) == 0)
            out->key_file = argv[i] + strlen("--decryption-key=");
        else if (strcmp(argv[i], "--decryption-key") == 0 && i + 1 < argc)
            out->key_file = argv[++i];
        else if (out->path == NULL && strncmp(argv[i], "--", 2) != 0)
            out->path = argv[i];
        else
            return false;
        if (format != NULL && strcmp(format, "json") != 0 && strcmp(format, "table") != 0)
            return false;
        if (format != NULL)
            out->wants_json = strcmp(format, "json") == 0;
    }
    return true;
}

static const char *find_data_dir(void)
{
    const char *data_dir = getenv("USHER_DATA_DIR");

    if (data_dir == NULL || data_dir[0] == '\0')
        data_dir = getenv("ETCD_DATA_DIR");
    return data_dir == NULL || data_dir[0] == '\0' ? "/var/lib/etcd" : data_dir;
}

/* Installed kubectl plugins match the line "file:/...". After "is no whole snapshot", they send the file again. */
static enum usher_exit receive(const struct arguments *arguments)
{
    const struct store_limits limits = {.deadline = deadline_never(), .silence_ms = IDLE_TIMEOUT_MS};
    struct usher_error err = {.exit = USHER_EXIT_FAILED};
    char default_path[PATH_BYTES + 32], location[PATH_MAX + 8];
    const char *path = arguments->path != NULL ? arguments->path : default_path, *data_dir = find_data_dir();
    struct store_result result;
    bool is_done;

    snprintf(default_path, sizeof default_path, "%.1000s/" RESTORE_SENT, data_dir);
    snprintf(location, sizeof location, "file:%s", path);
    is_done = store_receive(STDIN_FILENO, "standard input", arguments->key_file, &limits, path,
                            arguments->path == NULL ? data_dir : NULL, &result, &err);
    if (arguments->wants_json && !is_done)
        store_print_failure(stdout, location, result.reason, err.text);
    else if (arguments->wants_json)
        is_done = store_print_result(stdout, location, &result, NULL, 0, &err);
    else if (is_done)
        puts(location);
    else if (result.reason == REASON_STORE_INCOMPLETE && isatty(STDERR_FILENO) != 1)
        usher_error_wrap(&err, "this is no whole snapshot");
    return command_end("receive", is_done ? USHER_EXIT_DONE : err.exit, &err);
}

enum usher_exit command_receive(const struct command *command, int argc, char *argv[])
{
    const char *key_file = getenv("USHER_DECRYPTION_KEY");
    struct arguments arguments = {.key_file = key_file != NULL ? key_file : ""};
    struct usher_error err = {.exit = USHER_EXIT_USAGE, .text = AGE_PRIVATE_KEY_REFUSAL};

    if (!read_arguments(argc, argv, &arguments) || isatty(STDIN_FILENO) == 1)
        return help_usage_error(command);
    if (age_has_private_key(arguments.key_file) || (arguments.path != NULL && age_has_private_key(arguments.path)))
        return command_end("receive", err.exit, &err);
    command_harden();
    return receive(&arguments);
}
