/* Server and client of the control socket (control_protocol.h). The server has no thread of its own: the caller polls
 * its descriptors and runs it (serve.h). */
#pragma once

#include <poll.h>
#include <stddef.h>

#include "usher/launcher/control_protocol.h"
#include "usher/server/leave_request.h"
#include "usher/status/published_status.h"
#include "usher/util/bounded_text.h"
#include "usher/util/deadline.h"

enum {
    CONTROL_CLIENTS_MAX = 16,
    CONTROL_POLLS_MAX = CONTROL_CLIENTS_MAX + 1,
    CONTROL_REQUEST_MS = 5 * 1000, /* time limit for sending the request, and for reading the response */
};

struct control;
struct serve_parts;

/* Opens the control socket in parts->plan_dir, replacing a stale socket file. Fails if a process listens on it. */
USHER_MUST_CHECK bool control_new(const struct serve_parts *parts, struct control **out_control,
                                  struct usher_error *err);
/* Tells waiting clients that there is no result, removes the socket file, and frees the server. Accepts NULL. */
void control_free(struct control *control);

size_t control_polls(const struct control *control, struct pollfd out_polls[CONTROL_POLLS_MAX]); /* returns the count */
int control_wait_ms(const struct control *control); /* -1 = only when a descriptor is ready */
/* Reads requests, responds, and closes overdue connections. Call it after each poll() and each leave notification. */
void control_run(struct control *control);

/* -- the client -- */
struct control_verdict {
    enum usher_exit exit;
    char reason[64]; /* short name */
};

typedef void (*control_on_progress)(void *self, const char *text);

/* Sends `line`, which has no newline, and waits for `done`, whose text is appended to out_text_or_null. Returns false
 * if no sidecar listens, the connection closes, or the deadline passes (err->exit = USHER_EXIT_TIMEOUT). The outcome of
 * a leave is then unknown. */
USHER_MUST_CHECK bool control_ask(const char *plan_dir, const char *line, struct deadline deadline,
                                  control_on_progress on_progress_or_null, void *progress_self,
                                  struct control_verdict *out_verdict, struct bounded_text *out_text_or_null,
                                  struct usher_error *err);
