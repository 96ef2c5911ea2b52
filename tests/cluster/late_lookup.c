/* Preloaded by test_names.py, so that a lookup ends just as libcurl abandons it. Every second lookup takes
 * LATE_LOOKUP_MS longer, and the main thread pauses after it has released a mutex. */
#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

enum { PAUSE_MS = 10 };

static atomic_uint lookups;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    const char *late_ms = getenv("LATE_LOOKUP_MS");

    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (gettid() != getpid() && atomic_fetch_add(&lookups, 1) % 2 == 1 && late_ms != NULL)
        (void)poll(NULL, 0, (int)strtol(late_ms, NULL, 10));
    return real(name, service, req, pai);
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    int (*real)(pthread_mutex_t *);
    int result;

    *(void **)&real = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
    result = real(mutex);
    if (gettid() == getpid() && atomic_load(&lookups) > 0)
        (void)poll(NULL, 0, PAUSE_MS);
    return result;
}
