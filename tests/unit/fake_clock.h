/* The clock of every unit test. It replaces libc's for the code under test and for its libraries, and real time does
 * not advance it. So no timeout expires because the machine is busy, and a test can assert exact durations.
 *
 * Code that waits for a timeout needs fake_clock_advance() or fake_clock_allow(). Without them, the program aborts
 * after a minute in which nothing happens. */
#pragma once

#include <stdatomic.h>
#include <stdint.h>

/* What time() always returns. CLOCK_REALTIME starts here too, but advances. */
enum { FAKE_NOW_S = 1800000000 };

/* Any thread may call these. */
void fake_clock_advance(int64_t ms);
/* Lets waits advance the clock, by `ms` in total: a poll() that finds nothing ready, a nanosleep() or a
 * pthread_cond_timedwait() then times out without a real delay. It replaces the previous allowance. A response that
 * must arrive before the timeout has to be sent before this call. */
void fake_clock_allow(int64_t ms);
/* As fake_clock_allow(), but only from the moment at which `*counter` reaches `count`. The counter must stay valid
 * until the allowance is used up or replaced. */
void fake_clock_allow_after(const atomic_int *counter, int count, int64_t ms);

/* Counts how often a poll() with a timeout has found nothing to do for a moment. */
int fake_clock_idle_count(void);

/* Waits for another thread to make `condition` true. Aborts after a minute or more. */
#define FAKE_AWAIT(condition)                                                                                          \
    for (int tries = 0; !(condition); tries++)                                                                         \
    fake_clock_pause(tries, #condition)
void fake_clock_pause(int tries, const char *condition);
