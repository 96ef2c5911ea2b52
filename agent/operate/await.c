/* Helpers for the read-only admin commands. */
#include "usher/operate/admin.h"
#include "usher/util/text_parts.h"

enum { AGAIN_MS = 500 };

static void say_waiting(const struct order *order, const struct order_decision *decision)
{
    char whom[ORDER_TEXT_BYTES];

    if (member_id_is_known(decision->target))
        order_say(order, "waiting: %s (%s)", reason_sentence(decision->reason),
                  order_describe(order, decision->target, whom));
    else
        order_say(order, "waiting: %s", reason_sentence(decision->reason));
    order_describe_silence(order, whom);
    if (whom[0] != '\0')
        order_say(order, "  %s", whom);
}

struct order_decision order_await(struct order *order, struct order_decision (*decide)(struct order *order, void *self),
                                  void *self, struct deadline by)
{
    const struct world *world = order->world;
    enum reason said = REASON_UNKNOWN;

    for (;;) {
        struct order_decision decision;
        order_look(order);
        decision = decide(order, self);
        if (decision.action != ORDER_WAIT || deadline_is_over(by) || world->is_stopping(world->self))
            return decision;
        if (decision.reason != said)
            say_waiting(order, &decision);
        said = decision.reason;
        order_linger(order, decision.reason);
        (void)world->wait(world->self, deadline_earlier(by, deadline_in_ms(AGAIN_MS)));
    }
}

enum usher_exit order_explain(const struct order *order, const struct order_decision *decision, enum usher_exit exit,
                              struct usher_error *err)
{
    char whom[ORDER_TEXT_BYTES] = "";

    if (order->world->is_stopping(order->world->self)) { /* an interrupted poll proves nothing */
        usher_error_set(err, "the command was interrupted before it finished");
        return err->exit = USHER_EXIT_FAILED;
    }
    if (member_id_is_known(decision->target))
        (void)order_describe(order, decision->target, whom);
    else
        order_describe_silence(order, whom);
    usher_error_set(err, "%s%s%s" TEXT_NEXT "%s", reason_sentence(decision->reason), whom[0] != '\0' ? TEXT_SEEN : "",
                    whom, cluster_view_remedy(&order->usher.view, decision->reason));
    return err->exit = exit;
}
