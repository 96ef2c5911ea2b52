/* `etcd-usher preflight`: reports what would fail in a migration, on both sites, and changes nothing. This module
 * collects the facts and prints the report; the tables in rules/preflight_*.c define findings and severities. */
#pragma once

#include "usher/admin/admin.h"
#include "usher/migrate/rules/preflight_findings.h"
#include "usher/util/bounded_text.h"

enum { CALLERS_MAX = 32, FINDING_TEXT_BYTES = 4096, REPORT_BYTES = 256 * 1024 };

struct preflight {
    struct admin_command admin; /* polls every member; its usher has the facts that `init` would see */
    struct preflight_facts facts;
    struct reach_facts reach; /* for --reach */
    /* The response that our listener sends; the one that was received instead. */
    char greeting[PROBLEM_BYTES], own_port_text[PROBLEM_BYTES];
    char directories[VOLUMES][SETTING_TEXT_BYTES]; /* where the latency was measured */
    char callers[CALLERS_MAX][RESOLVED_ADDRESS_BYTES];
    size_t finding_count;
    struct finding findings[FINDINGS_MAX];
};

/* `preflight` must be zeroed (use calloc). All other arguments are borrowed. The caller sets admin.print. */
void preflight_init(struct preflight *preflight, const struct settings *settings, const struct world *world,
                    const struct record_store *store_or_null);

/* Collects the facts, waits for --listen-for, and evaluates the checks. Returns DONE if nothing blocks the migration,
 * and REFUSED if something does. Returns FAILED or TIMEOUT if the facts could not be collected, and USAGE for an
 * invalid name in --ignore-checks; these three set err. */
enum usher_exit preflight_run(struct preflight *preflight, struct usher_error *err);

/* Builds the finding's message from its sentence, the observed values and its fix. */
void preflight_describe(const struct preflight *preflight, const struct finding *finding, struct message *out);
/* Writes the finding's line to paste, or "". Shell metacharacters in untrusted values are replaced by '?'. */
void preflight_command(const struct preflight *preflight, const struct finding *finding, char out[FINDING_TEXT_BYTES]);
/* Appends the members' largest quota, and the non-default flags of the first member that exposes its flags. */
void preflight_add_their_flags(const struct preflight_facts *facts, bool with_timing, char out[FINDING_TEXT_BYTES]);

/* Formats the findings, most severe first, with summary, evidence, remedy and a command to paste; in JSON, an array. */
void preflight_report(const struct preflight *preflight, struct bounded_text *out);
USHER_MUST_CHECK bool preflight_report_json(const struct preflight *preflight, struct bounded_text *out);
