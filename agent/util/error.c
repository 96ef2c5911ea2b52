#include "usher/util/error.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

bool usher_error_set(struct usher_error *err, const char *format, ...)
{
    va_list values;

    if (err == NULL)
        return false;
    err->exit = USHER_EXIT_FAILED;
    va_start(values, format);
    message_vset(&err->message, format, values);
    va_end(values);
    return false;
}

bool usher_error_reason(struct usher_error *err, enum reason reason)
{
    usher_error_set(err, "%s", reason_sentence(reason));
    return usher_error_next(err, "%s", reason_remedy(reason));
}

bool usher_error_message(struct usher_error *err, const struct message *message)
{
    if (err == NULL)
        return false;
    err->exit = USHER_EXIT_FAILED;
    err->message = *message;
    return false;
}

bool usher_error_seen(struct usher_error *err, const char *format, ...)
{
    va_list values;

    if (err == NULL)
        return false;
    va_start(values, format);
    message_vadd(&err->message, MESSAGE_AFTER_SEEN, format, values);
    va_end(values);
    return false;
}

bool usher_error_next(struct usher_error *err, const char *format, ...)
{
    va_list values;

    if (err == NULL)
        return false;
    va_start(values, format);
    message_vadd(&err->message, MESSAGE_AFTER_NEXT, format, values);
    va_end(values);
    return false;
}

bool usher_error_exit(struct usher_error *err, enum usher_exit exit)
{
    if (err != NULL)
        err->exit = exit;
    return false;
}

bool usher_error_wrap(struct usher_error *err, const char *format, ...)
{
    va_list values;

    if (err == NULL)
        return false;
    message_prepend(&err->message, ": ");
    va_start(values, format);
    message_vadd(&err->message, MESSAGE_BEFORE_HEADLINE, format, values);
    va_end(values);
    return false;
}

/* systemd gives its services an INVOCATION_ID. */
#define SANDBOX " (in this systemd unit; add the directory to ReadWritePaths= with `systemctl edit`)"

bool usher_error_errno(struct usher_error *err, int number, const char *format, ...)
{
    va_list values;

    if (err == NULL)
        return false;
    err->exit = USHER_EXIT_FAILED;
    va_start(values, format);
    message_vset(&err->message, format, values);
    va_end(values);
    message_append(&err->message, ": %s%s", strerror(number),
                   number == EROFS && getenv("INVOCATION_ID") != NULL ? SANDBOX : "");
    return false;
}

bool usher_error_is_out_of_memory(const struct usher_error *err)
{
    return err != NULL &&
           (strcasestr(err->text, "out of memory") != NULL || strstr(err->text, strerror(ENOMEM)) != NULL);
}
