/* Downloads the snapshot to bootstrap from. That may take minutes, so it has its own thread, one per process. */
#include "calls.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "usher/backup/continuous/timeline.h"
#include "usher/util/log.h"
#include "usher/util/wake.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/password.h"

/* Retry delay: a missing snapshot or permission may appear later. */
enum { AGAIN_MS = 15 * 1000 };

struct fetch {
    const struct settings *settings;
    char path[PATH_BYTES + 64];
    pthread_t thread;
    bool has_thread; /* to be joined */
    struct deadline again;
    int64_t began_ms;
    atomic_bool is_stopped, has_ended;
    /* -- owned by the thread until has_ended is set -- */
    bool is_good;
    struct usher_error err;
};

static bool is_stopped(void *self)
{
    struct fetch *fetch = self;
    return atomic_load(&fetch->is_stopped);
}

/* The file gets its name last, so that the loop never reads one whose password is half reset. */
static bool download(struct fetch *fetch, struct store *store)
{
    const struct store_limits limits = {.deadline = deadline_never(), .is_over = is_stopped, .self = fetch};
    char unfinished[sizeof fetch->path + sizeof RESTORE_UNFINISHED], users[PASSWORD_USERS_BYTES] = "";
    const struct timeline_request request = {.store = store, .limits = &limits, .has_no_target_flags = true};
    struct timeline_result result = {0};
    struct usher_error *err = &fetch->err;
    bool is_done;

    snprintf(unfinished, sizeof unfinished, "%s" RESTORE_UNFINISHED, fetch->path);
    is_done = timeline_fetch(&request, unfinished, &result, err) &&
              (!fetch->settings->resets_root_password ||
               password_reset_in_snapshot(&fetch->settings->tls, unfinished, users, err)) &&
              (rename(unfinished, fetch->path) == 0 || usher_error_errno(err, errno, "cannot rename %s", unfinished));
    if (!is_done)
        (void)unlink(unfinished);
    else if (users[0] != '\0')
        log_info("set the password of %s to the agent's current one in the copy of %s (--reset-root-password)", users,
                 result.base);
    if (is_done && result.continues_to > 0)
        log_warn("--restore-from names one snapshot, so the later changes in the segments beside it are not restored. "
                 "To get them, restore %s again with --to-revision=%" PRIu64,
                 result.base, result.continues_to);
    if (is_done && result.is_folded)
        log_info("restoring revision %" PRIu64 ", the newest change: %s and %zu segments", result.revision, result.base,
                 result.segment_count);
    return is_done;
}

static void *run(void *self)
{
    struct fetch *fetch = self;
    struct store *store = NULL;

    fetch->is_good = store_open(fetch->settings->restore_from, fetch->settings, environ, &store, &fetch->err) &&
                     download(fetch, store);
    store_close(store);
    atomic_store(&fetch->has_ended, true);
    return NULL;
}

static void begin(struct fetch *fetch)
{
    fetch->err = (struct usher_error){.text = "cannot start the download thread"};
    fetch->is_good = false;
    atomic_store(&fetch->has_ended, false);
    fetch->has_thread = wake_start_thread(run, fetch, 0, &fetch->thread) == 0;
    fetch->again = deadline_in_ms(AGAIN_MS);
    fetch->began_ms = monotonic_ms();
}

static void join(struct fetch *fetch)
{
    if (fetch->has_thread)
        (void)pthread_join(fetch->thread, NULL);
    fetch->has_thread = false;
    fetch->again = deadline_in_ms(fetch->is_good ? 0 : AGAIN_MS);
}

/* Flattens a message's parts into one, because it becomes the evidence of another message. */
static void flatten_message(const struct message *message, char out_text[RESTORE_STATUS_BYTES])
{
    struct message_parts parts = message_parts(message);

    snprintf(out_text, RESTORE_STATUS_BYTES, "%.*s%s%.*s%s%.*s", (int)parts.headline.bytes, parts.headline.at,
             parts.seen.bytes > 0 ? ": " : "", (int)parts.seen.bytes, parts.seen.at,
             parts.next.bytes > 0 ? "; to fix it: " : "", (int)parts.next.bytes, parts.next.at);
}

enum restore_state fetch_snapshot(struct fetch **fetch_or_null, const struct settings *settings, const char *path,
                                  char out_text[RESTORE_STATUS_BYTES])
{
    struct fetch *fetch = *fetch_or_null;

    if (fetch == NULL) {
        fetch = *fetch_or_null = calloc(1, sizeof *fetch);
        if (fetch == NULL)
            return RESTORE_UNKNOWN;
        fetch->settings = settings;
        snprintf(fetch->path, sizeof fetch->path, "%s", path);
        begin(fetch);
    }
    if (fetch->has_thread && atomic_load(&fetch->has_ended))
        join(fetch);
    if (!fetch->has_thread && deadline_is_over(fetch->again))
        begin(fetch);
    if (!fetch->has_thread) {
        flatten_message(&fetch->err.message, out_text);
        return RESTORE_FAILED;
    }
    snprintf(out_text, RESTORE_STATUS_BYTES, "fetching the snapshot from %.600s (%lld s so far)",
             settings->restore_from, (long long)((monotonic_ms() - fetch->began_ms) / 1000));
    return RESTORE_FETCHING;
}

void fetch_free(struct fetch *fetch)
{
    if (fetch == NULL)
        return;
    atomic_store(&fetch->is_stopped, true);
    join(fetch);
    free(fetch);
}
