#include "usher/command/common.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "usher/util/text_parts.h"

bool command_wants_help(int argc, char *const argv[])
{
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return true;
    return argc == 2 && strcmp(argv[1], "help") == 0;
}

/* An unknown variable is only a warning: other software may set such names, as Kubernetes does for a Service. */
static void warn_of_typos(void)
{
    char meant[64];

    for (char *const *variable = environ; *variable != NULL; variable++)
        if (settings_is_typo(*variable, meant))
            log_warn("%.*s is set, but etcd-usher has no such setting" TEXT_NEXT "did you mean %s?",
                     (int)strcspn(*variable, "="), *variable, meant);
}

bool command_settings(enum settings_command command, const char *name, int argc, char *argv[], struct settings *out,
                      enum usher_exit *out_exit)
{
    struct usher_error err = {0};

    if (!settings_read(command, argc, argv, environ, out, &err)) {
        warn_of_typos();
        *out_exit = command_end(argv[0], err.exit, &err);
        return false;
    }
    log_setup(out->log_format, out->log_level, name);
    warn_of_typos();
    return true;
}

void command_harden(void)
{
    struct rlimit none = {0, 0};

    prctl(PR_SET_DUMPABLE, 0);
    setrlimit(RLIMIT_CORE, &none);
}

enum usher_exit command_end(const char *name, enum usher_exit exit, const struct usher_error *err)
{
    char before[64];
    int fd;

    if (exit == USHER_EXIT_DONE)
        return exit;
    snprintf(before, sizeof before, "etcd-usher %s: ", name);
    text_parts_print(stderr, before, err->text, "");
    fd = open("/dev/termination-log", O_WRONLY | O_TRUNC | O_CLOEXEC);
    if (fd >= 0) {
        ssize_t written = write(fd, err->text, strnlen(err->text, sizeof err->text));
        (void)written; /* best effort: the log has the same text */
        close(fd);
    }
    return exit;
}
