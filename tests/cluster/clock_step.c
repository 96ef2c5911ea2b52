/* A library for LD_PRELOAD that shifts the wall clock of one process. The target of the symbolic link $CLOCK_STEP_LINK
 * is the offset in seconds, and may change at any time. The monotonic clock and waits on it are unaffected. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static time_t offset_s(void)
{
    const char *path = getenv("CLOCK_STEP_LINK");
    char text[32] = "";

    if (path == NULL || readlink(path, text, sizeof text - 1) < 0)
        return 0;
    return strtol(text, NULL, 10);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int result = (int)syscall(SYS_clock_gettime, clock_id, tp);

    if (result == 0 && clock_id == CLOCK_REALTIME)
        tp->tv_sec += offset_s();
    return result;
}

time_t time(time_t *timer)
{
    struct timespec now = {0};

    if (clock_gettime(CLOCK_REALTIME, &now) != 0)
        return -1;
    if (timer != NULL)
        *timer = now.tv_sec;
    return now.tv_sec;
}
