/* The output of admin commands. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/core/sidecar/peer_connectivity.h"
#include "usher/join/message.h"
#include "usher/join/observe.h"
#include "usher/operate/admin.h"
#include "usher/util/bounded_text.h"

enum { LONG_MS = 20 * 1000 };

void order_say(const struct order *order, const char *format, ...)
{
    char line[2 * ORDER_TEXT_BYTES];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    order->say(order->say_self, line);
}

const char *order_describe(const struct order *order, struct member_id id, char out[ORDER_TEXT_BYTES])
{
    const struct member *member = member_list_find(&order->usher.view.list, id);
    char hex[ID_TEXT_BYTES];

    id_to_hex(id.value, hex);
    if (member == NULL)
        snprintf(out, ORDER_TEXT_BYTES, "member %s", hex);
    else
        snprintf(out, ORDER_TEXT_BYTES, "%s (%s, %s)", usher_name_of(&order->usher, member), hex,
                 member->client_urls.count > 0 ? member->client_urls.url[0]
                 : member->peer_urls.count > 0 ? member->peer_urls.url[0]
                                               : "no URL");
    return out;
}

void order_describe_silence(const struct order *order, char out[ORDER_TEXT_BYTES])
{
    const struct cluster_view *view = &order->usher.view;
    struct bounded_text text;

    bounded_text_init(&text, ORDER_TEXT_BYTES);
    if (view->live == LIVE_UNREACHABLE || view->live == LIVE_NO_QUORUM || view->access == REASON_ACCESS_LOGIN)
        message_add_endpoints(&text, view);
    snprintf(out, ORDER_TEXT_BYTES, "%s", bounded_text_c(&text));
    bounded_text_done(&text);
}

/* --- Disconnected members, according to the voters' peer metrics --- */
static size_t say_who_does_not_reach(const struct order *order, const struct member *to, struct gauge_asked *asked)
{
    const struct cluster_view *view = &order->usher.view;
    char whom[ORDER_TEXT_BYTES];
    size_t said = 0;

    memset(asked, 0, sizeof *asked);
    gauge_choose(asked, view, to->id);
    order->world->gauges(order->world->self, asked->addresses, asked->count, to->id, deadline_in_ms(GAUGE_READ_MS),
                         asked->readings);
    for (size_t i = 0; i < asked->count; i++) {
        if (!asked->readings[i].was_read || asked->readings[i].shows_connected)
            continue;
        order_say(order, "%s has no peer connection to %s", order_describe(order, asked->voters[i], whom),
                  to->peer_urls.count > 0 ? to->peer_urls.url[0] : "a member without a URL");
        said++;
    }
    return said;
}

bool order_say_network(const struct order *order)
{
    const struct cluster_view *view = &order->usher.view;
    struct gauge_asked *asked = calloc(1, sizeof *asked);
    char whom[ORDER_TEXT_BYTES];
    size_t said = 0;

    for (size_t i = 0; i < view->list.count && asked != NULL; i++) {
        const struct member *to = &view->list.members[i];
        said += say_who_does_not_reach(order, to, asked);
        if (to->is_learner || cluster_view_who_answers_as(view, view->cluster, to->id) != NULL)
            continue;
        /* The leader may still receive traffic from it. */
        order_say(order, "this pod gets no response from %s", order_describe(order, to->id, whom));
        said++;
    }
    free(asked);
    return said > 0;
}

void order_linger(struct order *order, enum reason reason)
{
    int64_t now_ms = order->world->now_ms(order->world->self);

    if (order->waits_for != reason) {
        order->waits_for = reason;
        order->waits_since_ms = now_ms;
        order->was_told_network = false;
    }
    if (order->was_told_network || now_ms - order->waits_since_ms < LONG_MS)
        return;
    order->was_told_network = true;
    if (order_say_network(order))
        order_say(order, "Check that these URLs resolve and are reachable from there. Between two Kubernetes clusters, "
                         "`kubectl usher "
                         "hosts` lists the names and addresses that each one needs");
}
