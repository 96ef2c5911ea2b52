/* Helpers for the read-only admin commands. */
#include "usher/operate/admin.h"
#include "usher/util/text_parts.h"

enum { RETRY_MS = 500 };

static void print_waiting(const struct order *admin, const struct order_decision *decision)
{
    char detail[ORDER_TEXT_BYTES];

    if (member_id_is_known(decision->target))
        order_say(admin, "waiting: %s (%s)", reason_sentence(decision->reason),
                  order_describe(admin, decision->target, detail));
    else
        order_say(admin, "waiting: %s", reason_sentence(decision->reason));
    order_describe_silence(admin, detail);
    if (detail[0] != '\0')
        order_say(admin, "  %s", detail);
}

struct order_decision order_await(struct order *admin, struct order_decision (*decide)(struct order *admin, void *self),
                                  void *self, struct deadline by)
{
    const struct world *world = admin->world;
    enum reason last_reported = REASON_UNKNOWN;

    for (;;) {
        struct order_decision decision;
        order_look(admin);
        decision = decide(admin, self);
        if (decision.action != ORDER_WAIT || deadline_is_over(by) || world->is_stopping(world->self))
            return decision;
        if (decision.reason != last_reported)
            print_waiting(admin, &decision);
        last_reported = decision.reason;
        order_linger(admin, decision.reason);
        (void)world->wait(world->self, deadline_earlier(by, deadline_in_ms(RETRY_MS)));
    }
}

enum usher_exit order_explain(const struct order *admin, const struct order_decision *decision, enum usher_exit exit,
                              struct usher_error *err)
{
    char detail[ORDER_TEXT_BYTES] = "";

    if (admin->world->is_stopping(admin->world->self)) { /* an interrupted poll proves nothing */
        usher_error_set(err, "the command was interrupted before it finished");
        return err->exit = USHER_EXIT_FAILED;
    }
    if (member_id_is_known(decision->target))
        (void)order_describe(admin, decision->target, detail);
    else
        order_describe_silence(admin, detail);
    usher_error_set(err, "%s%s%s" TEXT_NEXT "%s", reason_sentence(decision->reason), detail[0] != '\0' ? TEXT_SEEN : "",
                    detail, cluster_view_remedy(&admin->usher.view, decision->reason));
    return err->exit = exit;
}
