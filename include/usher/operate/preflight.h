/* `etcd-usher preflight`: looks at both sides of a move, and says what would go wrong, before anything is changed. What
 * is a finding, and how bad, stands in the tables of core/operate/preflight_*.c; here it is observed and told. */
#ifndef USHER_OPERATE_PREFLIGHT_H
#define USHER_OPERATE_PREFLIGHT_H

#include "usher/core/operate/preflight_findings.h"
#include "usher/operate/admin.h"
#include "usher/util/bounded_text.h"

enum { CALLERS_MAX = 32, FINDING_TEXT_BYTES = 4096, REPORT_BYTES = 256 * 1024 };

struct preflight {
    struct order order; /* its looks ask every member; its usher's facts are what `init` sees */
    struct preflight_facts facts;
    struct reach_facts reach;                                   /* of --reach */
    char greeting[PROBLEM_BYTES], own_port_text[PROBLEM_BYTES]; /* what our port says; what was found there instead */
    char callers[CALLERS_MAX][PLACE_BYTES];
    size_t finding_count;
    struct finding findings[FINDINGS_MAX];
};

/* `preflight` comes zeroed, from calloc. Borrowed: all the rest. order.say is the caller's. */
void preflight_init(struct preflight *preflight, const struct settings *settings, const struct world *world,
                    const struct record_store *store_or_null);

/* Looks, waits for --listen-for, and judges. DONE: nothing stops the move; REFUSED: something does; FAILED, TIMEOUT: it
 * could not look; USAGE: --ignore-checks has a wrong name. For the last three, err says why. */
enum usher_exit preflight_run(struct preflight *preflight, struct usher_error *err);

/* One text of a finding with its {words} filled in. `for_shell`: what others chose holds no character that a shell
 * would act upon. */
void preflight_fill(const struct preflight *preflight, const struct finding *finding, const char *text, bool for_shell,
                    struct bounded_text *out);

/* For people: worst first, a sentence each, what was seen, what to do, and one line to paste; for scripts: a JSON
 * array. */
void preflight_report(const struct preflight *preflight, struct bounded_text *out);
USHER_MUST_CHECK bool preflight_report_json(const struct preflight *preflight, struct bounded_text *out);

#endif
