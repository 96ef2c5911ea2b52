/* A simulated clock, and the waiting functions of libc that depend on it. */
#undef _FORTIFY_SOURCE /* it defines poll() inline */
#include "fake_clock.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { UPTIME_S = 1000, SLICE_MS = 5, STUCK_MS = 60 * 1000 };

static _Atomic int64_t elapsed_ms;
static atomic_int idle_count;
static struct {
    pthread_mutex_t lock;
    const atomic_int *counter; /* NULL = no condition */
    int count;
    int64_t left_ms;
} allowance = {.lock = PTHREAD_MUTEX_INITIALIZER};

void fake_clock_advance(int64_t ms) { elapsed_ms += ms; }

void fake_clock_allow_after(const atomic_int *counter, int count, int64_t ms)
{
    pthread_mutex_lock(&allowance.lock);
    allowance.counter = counter;
    allowance.count = count;
    allowance.left_ms = ms;
    pthread_mutex_unlock(&allowance.lock);
}

void fake_clock_allow(int64_t ms) { fake_clock_allow_after(NULL, 0, ms); }

int fake_clock_idle_count(void) { return idle_count; }

static bool may_skip(void)
{
    bool is_allowed;

    pthread_mutex_lock(&allowance.lock);
    is_allowed = allowance.left_ms > 0 && (allowance.counter == NULL || *allowance.counter >= allowance.count);
    pthread_mutex_unlock(&allowance.lock);
    return is_allowed;
}

/* Advances the clock by `ms`, or by the rest of the allowance. */
static void skip(int64_t ms)
{
    pthread_mutex_lock(&allowance.lock);
    if (ms > allowance.left_ms)
        ms = allowance.left_ms;
    allowance.left_ms -= ms;
    elapsed_ms += ms;
    pthread_mutex_unlock(&allowance.lock);
}

static void give_up(const char *what)
{
    fprintf(stderr, "waited a minute in vain for %s\n", what);
    abort();
}

void fake_clock_pause(int tries, const char *condition)
{
    if (tries >= STUCK_MS)
        give_up(condition);
    usleep(1000);
}

/* -- replacements for libc's functions -- */

time_t time(time_t *out) { return out != NULL ? (*out = FAKE_NOW_S) : FAKE_NOW_S; }

int clock_gettime(clockid_t clock, struct timespec *out)
{
    bool is_wall_clock = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
    int64_t ms = elapsed_ms;

    *out = (struct timespec){.tv_sec = (is_wall_clock ? FAKE_NOW_S : UPTIME_S) + ms / 1000,
                             .tv_nsec = ms % 1000 * 1000000};
    return 0;
}

/* Also returns 0 after `timeout_ms` of real time, for callers that do not read the clock. The slices are counted and
 * not timed, so a process that gets no CPU does not appear to be stuck. */
int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    static _Thread_local int idle_ms;
    int64_t until_ms = elapsed_ms + timeout_ms;

    if (timeout_ms <= 0)
        return ppoll(fds, count, timeout_ms < 0 ? NULL : &(struct timespec){0}, NULL);
    for (int real_ms = 0; real_ms < timeout_ms && elapsed_ms < until_ms; real_ms += SLICE_MS) {
        /* Read first, so that ppoll() sees everything that was sent before the allowance began. */
        bool skips = may_skip();
        int ready = ppoll(fds, count, &(struct timespec){.tv_nsec = SLICE_MS * 1000000}, NULL);
        int64_t left_ms = until_ms - elapsed_ms;

        if (ready != 0) {
            idle_ms = 0;
            return ready;
        }
        idle_count++;
        idle_ms = skips ? 0 : idle_ms + SLICE_MS;
        if (idle_ms >= STUCK_MS)
            give_up("input, or for a timeout that the test does not allow");
        if (skips && left_ms > 0)
            skip(left_ms);
    }
    return 0;
}

/* With _FORTIFY_SOURCE, some calls of poll() are compiled to this symbol. */
int checked_poll(struct pollfd *fds, nfds_t count, int timeout_ms, size_t fds_bytes) __asm__("__poll_chk");
int checked_poll(struct pollfd *fds, nfds_t count, int timeout_ms, size_t fds_bytes)
{
    if (count > fds_bytes / sizeof *fds)
        abort();
    return poll(fds, count, timeout_ms);
}

int nanosleep(const struct timespec *duration, struct timespec *out_left)
{
    if (!may_skip())
        return (int)syscall(SYS_nanosleep, duration, out_left);
    skip(duration->tv_sec * 1000 + (duration->tv_nsec + 999999) / 1000000);
    return 0;
}

/* The kernel would compare `until` with the real clock. The code under test uses CLOCK_MONOTONIC here. */
int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict until)
{
    int64_t until_ms = (until->tv_sec - UPTIME_S) * 1000 + until->tv_nsec / 1000000, left_ms = until_ms - elapsed_ms;

    if (left_ms > 0 && may_skip())
        skip(left_ms);
    return elapsed_ms >= until_ms ? ETIMEDOUT : pthread_cond_wait(condition, mutex);
}
