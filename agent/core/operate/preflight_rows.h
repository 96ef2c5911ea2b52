/* The row type of the preflight tables, and the predicates that several tables share. */
#ifndef USHER_CORE_PREFLIGHT_ROWS_H
#define USHER_CORE_PREFLIGHT_ROWS_H

#include "usher/core/operate/preflight_findings.h"

struct preflight_row {
    enum severity severity;
    const char *name;
    /* Returns true if the finding applies. May set `about`, and override the severity or the texts. */
    bool (*applies)(const struct preflight_facts *facts, struct finding *finding);
    const char *sentence, *seen, *fix;
};

struct preflight_table {
    size_t count;
    const struct preflight_row *rows;
};
extern const struct preflight_table preflight_cluster_rows, preflight_network_rows, preflight_limit_rows;

#define PREFLIGHT_TABLE(table)                                                                                         \
    {                                                                                                                  \
        sizeof(table) / sizeof(table)[0], table                                                                        \
    }

/* Returns the row's fix for hosts outside Kubernetes, which is its usual fix unless there is an alternative. */
const char *preflight_fix_on_machines(const struct preflight_row *row);

/* Returns the linearizable member list, or NULL if there is none. */
const struct member_list *preflight_list(const struct preflight_facts *facts);
/* preflight_any() sets a bit in finding->about for each other member that matches, and returns true if any does. */
typedef bool preflight_predicate(const struct preflight_facts *facts, size_t member);
bool preflight_any(const struct preflight_facts *facts, struct finding *finding, preflight_predicate *matches);
/* For a finding that no endpoint responds: if a given host name does not resolve, advises correcting it instead. */
void preflight_advise_on_names(const struct preflight_facts *facts, struct finding *finding);
/* True if a server responds at the member's peer URLs, in any way. */
bool preflight_lives_at_peer_url(const struct preflight_facts *facts, size_t member);

#endif
