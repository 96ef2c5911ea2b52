/* The output of admin commands. */
#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/admin/admin.h"
#include "usher/member/join/observe.h"
#include "usher/member/messages/message.h"
#include "usher/member/tasks/rules/peer_connectivity.h"
#include "usher/util/bounded_text.h"
#include "usher/util/json_fields.h"

enum { NETWORK_REPORT_AFTER_MS = 20 * 1000 };

void admin_print(const struct admin_command *admin, const char *format, ...)
{
    char line[2 * ADMIN_TEXT_BYTES];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    admin->print(admin->callback_self, line);
}

const char *admin_describe_member(const struct admin_command *admin, struct member_id id, char out[ADMIN_TEXT_BYTES])
{
    const struct member *member = member_list_find(&admin->usher.view.list, id);

    if (member == NULL)
        snprintf(out, ADMIN_TEXT_BYTES, "member %" PRIx64, id.value);
    else
        snprintf(out, ADMIN_TEXT_BYTES, "%s (%" PRIx64 ", %s)", usher_name_of(&admin->usher, member), id.value,
                 member->client_urls.count > 0 ? member->client_urls.url[0]
                 : member->peer_urls.count > 0 ? member->peer_urls.url[0]
                                               : "no URL");
    return out;
}

void admin_describe_endpoints(const struct admin_command *admin, char out[ADMIN_TEXT_BYTES])
{
    const struct cluster_view *view = &admin->usher.view;
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = ADMIN_TEXT_BYTES};

    if (view->live == LIVE_UNREACHABLE || view->live == LIVE_NO_QUORUM || view->access == REASON_ACCESS_LOGIN)
        message_add_endpoints(&text, view);
    snprintf(out, ADMIN_TEXT_BYTES, "%s", bounded_text_c(&text));
}

/* --- JSON --- */
bool admin_wants_json(const struct admin_command *admin) { return admin->settings->output == STATUS_OUTPUT_JSON; }

bool admin_wants_result(const struct admin_command *admin)
{
    return admin_wants_json(admin) || admin->settings->is_for_plugin;
}

static void print_to_stderr(void *self, const char *line)
{
    (void)self;
    fprintf(stderr, "%s\n", line);
}

void admin_redirect_progress(struct admin_command *admin, bool output_carries_data)
{
    admin->print_json = output_carries_data ? print_to_stderr : admin->print;
    if (admin_wants_json(admin) || output_carries_data)
        admin->print = print_to_stderr;
}

void admin_print_job_result(const struct admin_command *admin, json_t *result)
{
    void (*print_line)(void *self, const char *line) = admin->print_json != NULL ? admin->print_json : admin->print;
    char *line = json_dumps(result, JSON_COMPACT);

    if (line != NULL)
        print_line(admin->callback_self, line);
    free(line);
    json_decref(result);
}

void admin_print_json(const struct admin_command *admin, json_t *object)
{
    if (admin_wants_result(admin))
        admin_print_job_result(admin, object);
    else
        json_decref(object);
}

void admin_print_result(const struct admin_command *admin, enum usher_exit exit, enum reason reason,
                        const struct usher_error *err, json_t *fields)
{
    bool is_ok = exit == USHER_EXIT_DONE;
    json_t *result = json_pack("{sb ss so}", "ok", is_ok, "reason",
                               reason_name(reason == REASON_UNKNOWN ? REASON_COMMAND_FAILED : reason), "message",
                               foreign_text(is_ok ? reason_sentence(reason) : err->text));

    if (fields == NULL || json_object_update_new(result, fields) == 0)
        admin_print_json(admin, result);
    else
        json_decref(result);
}

/* --- Disconnected members, according to the voters' peer metrics --- */
static size_t print_disconnected_voters(const struct admin_command *admin, const struct member *to,
                                        struct connectivity_sample *asked)
{
    const struct cluster_view *view = &admin->usher.view;
    char member_text[ADMIN_TEXT_BYTES];
    size_t line_count = 0;

    memset(asked, 0, sizeof *asked);
    peer_connectivity_choose(asked, view, to->id);
    survey_peer_metrics(admin->world, asked->addresses, asked->count, to->id, deadline_in_ms(PEER_METRICS_READ_MS),
                        asked->readings);
    for (size_t i = 0; i < asked->count; i++) {
        if (!asked->readings[i].was_read || asked->readings[i].shows_connected)
            continue;
        admin_print(admin, "%s has no peer connection to %s",
                    admin_describe_member(admin, asked->voters[i], member_text),
                    to->peer_urls.count > 0 ? to->peer_urls.url[0] : "a member without a URL");
        line_count++;
    }
    return line_count;
}

bool admin_print_connectivity(const struct admin_command *admin)
{
    const struct cluster_view *view = &admin->usher.view;
    struct connectivity_sample *asked = calloc(1, sizeof *asked);
    char member_text[ADMIN_TEXT_BYTES];
    size_t line_count = 0;

    for (size_t i = 0; i < view->list.count && asked != NULL; i++) {
        const struct member *to = &view->list.members[i];
        line_count += print_disconnected_voters(admin, to, asked);
        if (to->is_learner || cluster_view_find_endpoint(view, view->cluster, to->id) != NULL)
            continue;
        /* The leader may still receive traffic from it. */
        admin_print(admin, "this pod gets no response from %s", admin_describe_member(admin, to->id, member_text));
        line_count++;
    }
    free(asked);
    return line_count > 0;
}

void admin_note_waiting(struct admin_command *admin, enum reason reason)
{
    int64_t now_ms = world_now_ms(admin->world);

    if (admin->waiting_for != reason) {
        admin->waiting_for = reason;
        admin->waiting_since_ms = now_ms;
        admin->has_reported_network = false;
    }
    if (admin->has_reported_network || now_ms - admin->waiting_since_ms < NETWORK_REPORT_AFTER_MS)
        return;
    admin->has_reported_network = true;
    if (admin_print_connectivity(admin))
        admin_print(admin, "Check that these URLs resolve and are reachable from there. Between two Kubernetes "
                           "clusters, `kubectl usher hosts` lists the names and addresses that each one needs");
}
