#include <stdlib.h>

#include "usher/join/connectivity_watch.h"
#include "usher/join/observe.h"
#include "usher/operate/admin.h"

/* Reads the voters' peer metrics once for each unresponsive member. */
static void read_gauges(const struct order *order, const bool is_silent[MEMBERS_MAX], struct gauge_watch *watches,
                        bool out_is_dead[MEMBERS_MAX])
{
    const struct cluster_view *view = &order->usher.view;

    for (size_t i = 0; i < view->list.count; i++)
        if (is_silent[i])
            out_is_dead[i] = gauge_watch_read(&watches[i], order->world, view, view->list.members[i].id,
                                              deadline_in_ms(GAUGE_READ_MS)) == GAUGE_DOWN;
}

void order_find_dead(const struct order *order, const bool is_silent[MEMBERS_MAX], bool out_is_dead[MEMBERS_MAX])
{
    struct gauge_watch *watches = calloc(MEMBERS_MAX, sizeof *watches);
    struct deadline again;
    bool is_any = false;

    for (size_t i = 0; i < MEMBERS_MAX && watches != NULL; i++) {
        gauge_watch_reset(&watches[i]);
        is_any |= is_silent[i];
    }
    if (is_any) {
        read_gauges(order, is_silent, watches, out_is_dead);
        again = deadline_in_ms(GAUGE_APART_MS);
        (void)order->world->wait(order->world->self, again);
        read_gauges(order, is_silent, watches, out_is_dead);
    }
    free(watches);
}
