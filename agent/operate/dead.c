#include <stdlib.h>

#include "usher/join/connectivity_watch.h"
#include "usher/join/observe.h"
#include "usher/operate/admin.h"

/* Reads the voters' peer metrics once for each unresponsive member. */
static void read_peer_metrics(const struct admin_command *admin, const bool is_unresponsive[MEMBERS_MAX],
                              struct connectivity_watch *watches, bool out_is_dead[MEMBERS_MAX])
{
    const struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->list.count; i++)
        if (is_unresponsive[i])
            out_is_dead[i] = connectivity_watch_read(&watches[i], admin->world, view, view->list.members[i].id,
                                                     deadline_in_ms(PEER_METRICS_READ_MS)) == CONNECTIVITY_DISCONNECTED;
}

void admin_find_dead(const struct admin_command *admin, const bool is_unresponsive[MEMBERS_MAX],
                     bool out_is_dead[MEMBERS_MAX])
{
    struct connectivity_watch *watches = calloc(MEMBERS_MAX, sizeof *watches);
    struct deadline second_read_at;
    bool is_any = false;

    for (size_t i = 0; i < MEMBERS_MAX && watches != NULL; i++) {
        peer_connectivity_reset(&watches[i]);
        is_any |= is_unresponsive[i];
    }
    if (is_any) {
        read_peer_metrics(admin, is_unresponsive, watches, out_is_dead);
        second_read_at = deadline_in_ms(CONNECTIVITY_APART_MS);
        (void)admin->world->clock.wait(admin->world->self, second_read_at);
        read_peer_metrics(admin, is_unresponsive, watches, out_is_dead);
    }
    free(watches);
}
