/* Helpers for the read-only admin commands. */
#include "usher/operate/admin.h"
#include "usher/util/text_parts.h"

enum { RETRY_MS = 500 };

static void print_waiting(const struct admin_command *admin, const struct admin_decision *decision)
{
    char detail[ADMIN_TEXT_BYTES];

    if (member_id_is_known(decision->target))
        admin_print(admin, "waiting: %s (%s)", reason_sentence(decision->reason),
                    admin_describe_member(admin, decision->target, detail));
    else
        admin_print(admin, "waiting: %s", reason_sentence(decision->reason));
    admin_describe_endpoints(admin, detail);
    if (detail[0] != '\0')
        admin_print(admin, "  %s", detail);
}

struct admin_decision admin_await(struct admin_command *admin,
                                  struct admin_decision (*decide)(struct admin_command *admin, void *self), void *self,
                                  struct deadline by)
{
    const struct world *world = admin->world;
    enum reason last_reported = REASON_UNKNOWN;

    for (;;) {
        struct admin_decision decision;
        admin_poll(admin);
        decision = decide(admin, self);
        if (decision.action != ADMIN_WAIT || deadline_is_over(by) || world->clock.is_stopping(world->self))
            return decision;
        if (decision.reason != last_reported)
            print_waiting(admin, &decision);
        last_reported = decision.reason;
        admin_note_waiting(admin, decision.reason);
        (void)world->clock.wait(world->self, deadline_earlier(by, deadline_in_ms(RETRY_MS)));
    }
}

enum usher_exit admin_explain(const struct admin_command *admin, const struct admin_decision *decision,
                              enum usher_exit exit, struct usher_error *err)
{
    char detail[ADMIN_TEXT_BYTES] = "";

    if (admin->world->clock.is_stopping(admin->world->self)) { /* an interrupted poll proves nothing */
        usher_error_set(err, "the command was interrupted before it finished");
        return err->exit = USHER_EXIT_FAILED;
    }
    if (member_id_is_known(decision->target))
        (void)admin_describe_member(admin, decision->target, detail);
    else
        admin_describe_endpoints(admin, detail);
    usher_error_set(err, "%s%s%s" TEXT_NEXT "%s", reason_sentence(decision->reason), detail[0] != '\0' ? TEXT_SEEN : "",
                    detail, cluster_view_remedy(&admin->usher.view, decision->reason));
    return err->exit = exit;
}
