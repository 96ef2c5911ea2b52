/* Shared by the tables of findings: a row, and the questions that several of them ask. */
#ifndef USHER_CORE_PREFLIGHT_ROWS_H
#define USHER_CORE_PREFLIGHT_ROWS_H

#include "usher/core/operate/preflight_findings.h"

struct preflight_row {
    enum severity severity;
    const char *name;
    /* True: it is found. May say about whom, and words of its own. */
    bool (*applies)(const struct preflight_facts *facts, struct finding *finding);
    const char *sentence, *seen, *fix;
};

struct preflight_table {
    size_t count;
    const struct preflight_row *rows;
};
extern const struct preflight_table preflight_cluster_rows, preflight_way_rows, preflight_limit_rows;

#define PREFLIGHT_TABLE(table)                                                                                         \
    {                                                                                                                  \
        sizeof(table) / sizeof(table)[0], table                                                                        \
    }

/* The row's own fix, or what does the same without Kubernetes. */
const char *preflight_fix_on_machines(const struct preflight_row *row);

/* The barrier read's list; NULL = there is none. */
const struct member_list *preflight_list(const struct preflight_facts *facts);
/* Notes each member of the list, ours left out, for which it is true. True: there is one. */
typedef bool preflight_question(const struct preflight_facts *facts, size_t member);
bool preflight_any(const struct preflight_facts *facts, struct finding *finding, preflight_question *is_so);
/* Nobody answers: where a given name does not exist, that is what mends it. */
void preflight_doubt_names(const struct preflight_facts *facts, struct finding *finding);
/* Somebody listens at its peer URLs and answers, in whatever way. */
bool preflight_lives_at_peer_url(const struct preflight_facts *facts, size_t member);

#endif
