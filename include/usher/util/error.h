/* The error type. The caller owns it, nothing is allocated, and each layer may add context. */
#pragma once

#include <stdbool.h>

#include "usher/compiler.h"
#include "usher/util/message.h"

/* The exit codes of every command (docs/design.md, Exit codes). */
enum usher_exit {
    USHER_EXIT_DONE = 0,
    USHER_EXIT_FAILED = 1,  /* trying again may help */
    USHER_EXIT_USAGE = 2,   /* bad usage or settings */
    USHER_EXIT_REFUSED = 3, /* unsafe: an operator must decide */
    USHER_EXIT_TIMEOUT = 4,
};

enum { ERROR_TEXT_BYTES = MESSAGE_BYTES };

struct usher_error {
    enum usher_exit exit; /* USHER_EXIT_FAILED unless set otherwise */
    union {
        struct message message;
        char text[MESSAGE_BYTES]; /* short for message.text */
    };
};

/* Each function accepts NULL as `err`, and returns false, so that `return usher_error_set(...)` reads well. */

/* Sets the headline, and exit = USHER_EXIT_FAILED. */
bool usher_error_set(struct usher_error *err, const char *format, ...) USHER_PRINTF(2, 3);
/* As usher_error_set, with a reason's sentence, and its remedy as the next step. */
bool usher_error_reason(struct usher_error *err, enum reason reason);
/* As usher_error_set, with all parts of a message. */
bool usher_error_message(struct usher_error *err, const struct message *message);
/* Append to the evidence and to the next step of an error that is set. */
bool usher_error_seen(struct usher_error *err, const char *format, ...) USHER_PRINTF(2, 3);
bool usher_error_next(struct usher_error *err, const char *format, ...) USHER_PRINTF(2, 3);
/* Changes the exit code of an error that is set. */
bool usher_error_exit(struct usher_error *err, enum usher_exit exit);
/* Prepends "context: " to the headline. */
bool usher_error_wrap(struct usher_error *err, const char *format, ...) USHER_PRINTF(2, 3);
/* As usher_error_set, with ": strerror(number)" after it. */
bool usher_error_errno(struct usher_error *err, int number, const char *format, ...) USHER_PRINTF(3, 4);

/* True if the error says that an allocation failed, in our words, libcurl's or libc's. That says nothing about the data
 * that was being read. */
bool usher_error_is_out_of_memory(const struct usher_error *err);
