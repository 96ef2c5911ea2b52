/* `etcd-usher status`: prints the sidecar's status, as a table on a terminal and otherwise as the sidecar's JSON. */
#include <langinfo.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "usher/cli/command.h"
#include "usher/server/control.h"
#include "usher/server/entry_points.h"
#include "usher/status/status_formats.h"

enum { STATUS_LIMIT_MS = 5000, POLL_WAIT_MS = 1800, RETRY_MS = 30, WATCH_EVERY_MS = 1000, TABLE_BYTES = 256 * 1024 };
enum { RECENT_MS = ROUND_EVERY_MS + POLL_WAIT_MS };
enum { LIST_OVERDUE_MS = 2500 }; /* the sidecar reads the member list about once a second */

struct screen {
    struct terminal terminal;
    size_t rows; /* 0 = unknown */
};

static void read_screen(const struct settings *settings, struct screen *out)
{
    const char *term = getenv("TERM"), *no_colour = getenv("NO_COLOR");
    struct winsize size = {0};
    bool is_terminal = isatty(STDOUT_FILENO) == 1;

    *out = (struct screen){
        .terminal = {.columns = TABLE_COLUMNS, .is_utf8 = strcasecmp(nl_langinfo(CODESET), "UTF-8") == 0}};
    out->terminal.has_colour =
        is_terminal && (no_colour == NULL || no_colour[0] == '\0') && (term == NULL || strcmp(term, "dumb") != 0);
    if (is_terminal && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) {
        out->terminal.columns = size.ws_col;
        out->rows = size.ws_row;
    }
    if (settings->table_columns > 0)
        out->terminal.columns = settings->table_columns;
}

static bool make_table(const char *text, const struct screen *screen, struct bounded_text *out, struct usher_error *err)
{
    json_error_t problem;
    json_t *status = json_loads(text, 0, &problem);
    bool is_made = json_is_object(status) && status_table_write(status, &screen->terminal, out);

    if (!json_is_object(status))
        usher_error_set(err, "the sidecar's response is not valid JSON: %s", problem.text);
    else if (!is_made)
        usher_error_set(err, "not enough memory for the status table");
    json_decref(status);
    return is_made;
}

static bool wants_json(const struct settings *settings)
{
    if (settings->output == STATUS_OUTPUT_UNKNOWN)
        return isatty(STDOUT_FILENO) != 1;
    return settings->output == STATUS_OUTPUT_JSON;
}

/* Returns -1 for an age that the status lacks. */
static int64_t age_ms(const json_t *status, const char *name)
{
    const json_t *age = json_object_get(json_object_get(status, "age_seconds"), name);
    return json_is_number(age) ? (int64_t)(json_number_value(age) * 1000) : -1;
}

/* Returns true if the sidecar has polled all members recently, and has a member list of at most that age. A list that
 * is overdue counts too: without a quorum, no newer one follows. */
static bool is_recent(const char *text, int64_t max_list_age_ms)
{
    json_t *status = json_loads(text, 0, NULL);
    int64_t poll_ms = age_ms(status, "members_asked"), list_ms = age_ms(status, "member_list_read");

    json_decref(status);
    return poll_ms >= 0 && poll_ms <= RECENT_MS && (list_ms <= max_list_age_ms || list_ms > LIST_OVERDUE_MS);
}

/* The sidecar polls the other members only on demand, so the first request waits for that poll. A single table also
 * waits for the next member list: it shows no age, and people run it directly after they have scaled. */
static bool ask_sidecar(const struct settings *settings, struct control_verdict *out_verdict, struct bounded_text *out,
                        struct usher_error *err)
{
    const struct timespec pause = {.tv_nsec = RETRY_MS * 1000000L};
    bool needs_new_list = !wants_json(settings) && !settings->watches;
    struct deadline until = deadline_in_ms(POLL_WAIT_MS + (needs_new_list ? LIST_OVERDUE_MS : 0));
    int64_t began_ms = monotonic_ms();

    for (;;) {
        int64_t max_list_age_ms = needs_new_list ? monotonic_ms() - began_ms : LIST_OVERDUE_MS;

        bounded_text_reset(out);
        if (!control_ask(settings->plan_dir, CONTROL_STATUS, deadline_in_ms(STATUS_LIMIT_MS), NULL, NULL, out_verdict,
                         out, err))
            return false;
        if (out_verdict->exit != USHER_EXIT_DONE || is_recent(bounded_text_c(out), max_list_age_ms) ||
            deadline_is_over(until))
            return true;
        (void)nanosleep(&pause, NULL);
    }
}

/* Fetches the status and formats it as JSON or as a table. */
static enum usher_exit ask(const struct settings *settings, const struct screen *screen, struct bounded_text *out,
                           struct usher_error *err)
{
    struct control_verdict verdict = {.exit = USHER_EXIT_FAILED};
    struct bounded_text text = {.max_bytes = CONTROL_ANSWER_BYTES};
    enum usher_exit result;

    err->exit = USHER_EXIT_FAILED;
    if (!ask_sidecar(settings, &verdict, &text, err)) {
        result = err->exit;
    } else if (wants_json(settings) || verdict.exit != USHER_EXIT_DONE) {
        result = verdict.exit;
        (void)bounded_text_printf(out, "%s\n", bounded_text_c(&text));
    } else {
        result = make_table(bounded_text_c(&text), screen, out, err) ? USHER_EXIT_DONE : USHER_EXIT_FAILED;
    }
    bounded_text_done(&text);
    return result;
}

/* Redraws from the top left, clearing the rest of each line and all below. Stops at the terminal's height, so nothing
 * enters the scrollback. Changes no terminal mode, so the terminal stays usable if the pod terminates. */
static void paint(const char *text, const struct screen *screen, bool is_first)
{
    struct bounded_text frame = {.max_bytes = 2 * TABLE_BYTES};
    size_t row = 1;

    (void)bounded_text_add_c(&frame, is_first ? "\033[H\033[2J" : "\033[H");
    for (const char *end; (end = strchr(text, '\n')) != NULL && (screen->rows == 0 || row < screen->rows);
         text = end + 1, row++) {
        (void)bounded_text_add(&frame, text, (size_t)(end - text));
        (void)bounded_text_add_c(&frame, "\033[K\n");
    }
    (void)bounded_text_add_c(&frame, "\033[J");
    fputs(bounded_text_c(&frame), stdout);
    fflush(stdout);
    bounded_text_done(&frame);
}

/* Waits for one interval. Returns true for a signal; they are blocked, so that none interrupts a redraw. */
static bool wait_for_signal(const sigset_t *signals)
{
    const struct timespec pause = {.tv_sec = WATCH_EVERY_MS / 1000};
    return sigtimedwait(signals, NULL, &pause) > 0;
}

static enum usher_exit watch(const struct settings *settings, struct usher_error *err)
{
    bool paints = !wants_json(settings) && isatty(STDOUT_FILENO) == 1, is_first = true;
    struct bounded_text now = {.max_bytes = TABLE_BYTES}, before = {.max_bytes = TABLE_BYTES};
    enum usher_exit result;
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    do {
        struct screen screen;
        read_screen(settings, &screen);
        bounded_text_reset(&now);
        result = ask(settings, &screen, &now, err);
        if (result != USHER_EXIT_DONE && is_first)
            break;
        if (result != USHER_EXIT_DONE) { /* the sidecar may be restarting */
            bounded_text_reset(&now);
            terminal_text_wrap(&screen.terminal, err->text, 0, &now);
        }
        if (strcmp(bounded_text_c(&now), bounded_text_c(&before)) != 0) {
            if (paints)
                paint(bounded_text_c(&now), &screen, is_first);
            else
                fputs(bounded_text_c(&now), stdout);
            bounded_text_reset(&before);
            (void)bounded_text_add_c(&before, bounded_text_c(&now));
        }
        is_first = false;
    } while (fflush(stdout) == 0 && !wait_for_signal(&signals)); /* the reader may have exited */
    if (paints && !is_first)
        fputs("\n", stdout);
    bounded_text_done(&now);
    bounded_text_done(&before);
    return is_first ? result : USHER_EXIT_DONE;
}

static enum usher_exit show_once(const struct settings *settings, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = CONTROL_ANSWER_BYTES + 1};
    struct screen screen;
    enum usher_exit result;

    read_screen(settings, &screen);
    result = ask(settings, &screen, &text, err);
    fputs(bounded_text_c(&text), stdout);
    bounded_text_done(&text);
    return result;
}

static enum usher_exit run(const struct settings *settings, const char *name)
{
    struct usher_error err = {0};
    enum usher_exit result = settings->watches ? watch(settings, &err) : show_once(settings, &err);

    return err.text[0] != '\0' ? command_end(name, result, &err) : result;
}

enum usher_exit command_status(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, run);
}
