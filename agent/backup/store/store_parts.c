#include "store_parts.h"

bool store_should_abort(const struct store_limits *limits, struct usher_error *err)
{
    if (limits->is_over != NULL && limits->is_over(limits->self))
        return !usher_error_set(err, "the operation was interrupted");
    if (!deadline_is_over(limits->deadline))
        return false;
    usher_error_set(err, "the operation timed out");
    if (err != NULL)
        err->exit = USHER_EXIT_TIMEOUT;
    return true;
}

void store_note_progress(const struct store_limits *limits)
{
    if (limits->on_progress != NULL)
        limits->on_progress(limits->progress_self);
}

bool store_refuse(struct usher_error *err, const char *what, const char *next)
{
    usher_error_set(err, "%s", what);
    usher_error_next(err, "%s", next);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

bool store_corrupt(const char *label, bool is_object, const char *format, const char *seen, struct usher_error *err)
{
    usher_error_set(err, "%s is truncated or corrupt", label);
    usher_error_seen(err, "%s data: %s", format, seen);
    return usher_error_next(err, "%s",
                            is_object ? "use a revision before it, or a later snapshot"
                                      : "transfer it again, or use another snapshot");
}
