/* Turns signals and wakeups from other threads into events that the main loop polls, with one signalfd and one eventfd.
 * SIGTERM and SIGINT request a stop, SIGHUP (reload) only wakes the loop, and SIGPIPE is ignored. */
#pragma once

#include <pthread.h>
#include <stdbool.h>

#include "usher/util/deadline.h"
#include "usher/util/error.h"

struct wake; /* one per process; create it before any thread, so that threads inherit the signal mask */

USHER_MUST_CHECK bool wake_new(struct wake **out_wake, struct usher_error *err);
void wake_free(struct wake *wake);
void wake_poke(struct wake *wake);        /* wakes the loop; safe from any thread */
bool wake_is_stopping(struct wake *wake); /* has SIGTERM or SIGINT arrived? Does not block */
bool wake_take_poke(struct wake *wake);   /* returns and clears the flag that wake_poke() sets */
/* Sleeps until wake_poke(), a signal or the deadline. Returns true if an event arrived. */
bool wake_wait(struct wake *wake, struct deadline deadline);
/* Returns a descriptor for another poll set (curl_multi_poll). It is readable when an event has arrived. */
int wake_fd(const struct wake *wake);

/* Starts a joinable thread with all signals blocked, since only the main loop handles them. `stack_bytes` 0 = the
 * default size. Returns 0, or an error number. */
USHER_MUST_CHECK int wake_start_thread(void *(*run)(void *self), void *self, size_t stack_bytes, pthread_t *out_thread);
