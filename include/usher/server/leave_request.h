/* Leave requests from all callers (GET /prestop, the control socket). One evaluation answers every request that arrived
 * before its last poll. The callers' functions run on the server thread, and the loop's on the main loop's thread; all
 * are thread-safe.
 *
 * A request is answered only by an evaluation that polled after it arrived: a hook that runs just after the pod got its
 * deletionTimestamp must not get the STAY of an evaluation that read the pod just before. So the loop calls
 * leave_request_pending() at the start of each iteration, before it polls, and leave_request_done() answers the
 * requests that were pending at the last such call.
 *
 * A final result (the member has left) answers all later requests without a new evaluation. A STAY never does, because
 * the pod may be terminating by then. */
#pragma once

#include <stdint.h>

#include "usher/member/tasks/rules/leave_decision.h"
#include "usher/reasons/reason.h"
#include "usher/util/error.h"
#include "usher/util/wake.h"

enum { LEAVE_TEXT_BYTES = 1024 };

struct leave_verdict {
    enum usher_exit exit;
    enum reason reason;
    char text[LEAVE_TEXT_BYTES]; /* a one-line message */
    bool is_final;
};

struct leave_request;

/* Creates the request queue. `wake_or_null` is borrowed, and is signalled when a request arrives. */
USHER_MUST_CHECK bool leave_request_new(struct wake *wake_or_null, struct leave_request **out_request,
                                        struct usher_error *err);
void leave_request_free(struct leave_request *request); /* accepts NULL */

/* -- for the callers -- */
/* Submits a request, and returns a ticket for fetching its result. Tickets need not be released. */
uint64_t leave_request_ask(struct leave_request *request, enum leave_asked how);
/* Returns true, and fills *out_verdict, if the ticket's result is available. */
bool leave_request_verdict(struct leave_request *request, uint64_t ticket, struct leave_verdict *out_verdict);
/* Copies the last progress line, truncated to `text_bytes`, and returns its number; 0 = none in this evaluation. */
uint64_t leave_request_progress(struct leave_request *request, char *out_text, size_t text_bytes);
/* This descriptor becomes readable on a new result or progress line. Clear the notice before fetching them. */
int leave_request_notice_fd(const struct leave_request *request);
void leave_request_clear_notice(struct leave_request *request);

/* -- for the main loop -- */
/* Returns true if a request is pending, and sets *out_how to the strongest kind. The next leave_request_done() answers
 * the requests that are pending now. */
bool leave_request_pending(struct leave_request *request, enum leave_asked *out_how);
void leave_request_report(struct leave_request *request, const char *text);
void leave_request_done(struct leave_request *request, enum usher_exit exit, enum reason reason, const char *text,
                        bool is_final);
