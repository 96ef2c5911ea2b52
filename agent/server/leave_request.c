#include "usher/server/leave_request.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct leave_request {
    pthread_mutex_t lock;
    struct wake *wake;
    int notice_fd;
    /* -- protected by the lock -- */
    uint64_t last_ticket, seen_ticket, done_ticket; /* tickets count up; done <= seen <= last */
    enum leave_asked unseen_how, seen_how; /* the strongest kind among unseen tickets; among those seen but not done */
    bool has_verdict;
    struct leave_verdict verdict;
    uint64_t progress_number;
    bool has_progress; /* in the current evaluation */
    char progress[LEAVE_TEXT_BYTES];
};

static enum leave_asked stronger(enum leave_asked a, enum leave_asked b) { return a > b ? a : b; }

/* Replaces control characters: messages and the control socket's protocol need a single line. */
static void copy_line(char *out, size_t out_bytes, const char *text)
{
    (void)snprintf(out, out_bytes, "%s", text ? text : "");
    for (char *c = out; *c; c++)
        if ((unsigned char)*c < ' ')
            *c = ' ';
}

bool leave_request_new(struct wake *wake_or_null, struct leave_request **out_request, struct usher_error *err)
{
    struct leave_request *request = calloc(1, sizeof *request);
    if (!request)
        return usher_error_errno(err, ENOMEM, "cannot allocate the leave request queue");
    request->wake = wake_or_null;
    request->notice_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (request->notice_fd < 0) {
        int number = errno;
        free(request);
        return usher_error_errno(err, number, "cannot create the eventfd for leave requests");
    }
    request->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    *out_request = request;
    return true;
}

void leave_request_free(struct leave_request *request)
{
    if (!request)
        return;
    (void)pthread_mutex_destroy(&request->lock);
    close(request->notice_fd);
    free(request);
}

/* This fails only if the counter is full, and then the descriptor is readable already. */
static void give_notice(struct leave_request *request) { (void)eventfd_write(request->notice_fd, 1); }

int leave_request_notice_fd(const struct leave_request *request) { return request->notice_fd; }

void leave_request_clear_notice(struct leave_request *request)
{
    eventfd_t count;
    (void)eventfd_read(request->notice_fd, &count); /* fails if no notification was pending */
}

uint64_t leave_request_ask(struct leave_request *request, enum leave_asked how)
{
    (void)pthread_mutex_lock(&request->lock);
    uint64_t ticket = request->done_ticket;
    bool is_answered = request->has_verdict && request->verdict.is_final;
    if (!is_answered) {
        ticket = ++request->last_ticket;
        request->unseen_how = stronger(request->unseen_how, how);
    }
    (void)pthread_mutex_unlock(&request->lock);
    if (is_answered)
        give_notice(request);
    else if (request->wake)
        wake_poke(request->wake);
    return ticket;
}

bool leave_request_verdict(struct leave_request *request, uint64_t ticket, struct leave_verdict *out_verdict)
{
    (void)pthread_mutex_lock(&request->lock);
    bool is_done = request->has_verdict && ticket <= request->done_ticket;
    if (is_done)
        *out_verdict = request->verdict;
    (void)pthread_mutex_unlock(&request->lock);
    return is_done;
}

uint64_t leave_request_progress(struct leave_request *request, char *out_text, size_t text_bytes)
{
    (void)pthread_mutex_lock(&request->lock);
    uint64_t number = request->has_progress ? request->progress_number : 0;
    if (number != 0)
        (void)snprintf(out_text, text_bytes, "%s", request->progress);
    (void)pthread_mutex_unlock(&request->lock);
    return number;
}

bool leave_request_pending(struct leave_request *request, enum leave_asked *out_how)
{
    (void)pthread_mutex_lock(&request->lock);
    request->seen_ticket = request->last_ticket;
    request->seen_how = stronger(request->seen_how, request->unseen_how);
    request->unseen_how = LEAVE_NOT_ASKED;
    bool is_pending = request->seen_ticket > request->done_ticket;
    if (is_pending)
        *out_how = request->seen_how;
    (void)pthread_mutex_unlock(&request->lock);
    return is_pending;
}

void leave_request_report(struct leave_request *request, const char *text)
{
    (void)pthread_mutex_lock(&request->lock);
    copy_line(request->progress, sizeof request->progress, text);
    request->progress_number++;
    request->has_progress = true;
    (void)pthread_mutex_unlock(&request->lock);
    give_notice(request);
}

void leave_request_done(struct leave_request *request, enum usher_exit exit, enum reason reason, const char *text,
                        bool is_final)
{
    (void)pthread_mutex_lock(&request->lock);
    request->verdict = (struct leave_verdict){.exit = exit, .reason = reason, .is_final = is_final};
    copy_line(request->verdict.text, sizeof request->verdict.text, text);
    request->has_verdict = true;
    request->done_ticket = request->seen_ticket;
    request->seen_how = LEAVE_NOT_ASKED;
    request->has_progress = false;
    (void)pthread_mutex_unlock(&request->lock);
    give_notice(request);
}
