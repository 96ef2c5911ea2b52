/* Builds a join decision's message: the evidence, its meaning, the next step, and the command for a helpful permit. */
#pragma once

#include "usher/member/join/rules/join_decision.h"
#include "usher/settings/settings.h"
#include "usher/util/bounded_text.h"
#include "usher/util/message.h"

/* Local details that are not part of the facts. Any of them may be NULL or empty. */
struct message_details {
    const char *wal_problem, *data_dir_detail, *record_problem, *state_file_problem, *set_record;
    const char *restore_advice;           /* replaces the remedy where a restore is needed or fails; "" = none */
    const char *wait_details;             /* what the join waits for, with names and numbers; it begins the evidence */
    const char *data_dir, *pod_namespace; /* for the permit command */
    /* The learner that blocks this join, if its peer port has long been closed; 0 = none. */
    struct member_id gone_learner;
};

enum { PERMIT_TEXT_BYTES = PERMIT_NAME_BYTES + 16 };

void message_for_join(const struct join_facts *facts, const struct join_decision *decision,
                      const struct message_details *details, struct message *out);
/* Explains why record_owner_may_act() is false. `set_record` is the setting, such as configmap:NAME. */
void message_for_owner(const struct set_record *record, const char *set_record, const struct url_list *peer_urls,
                       struct message *out);
/* Writes KIND=TARGET for the permit that would unblock the decision. Returns false if it offers none. */
bool message_offered_permit(const struct join_decision *decision, char out[PERMIT_TEXT_BYTES]);
/* "http://10.0.0.1:2379: unreachable (...); http://10.0.0.2:2379: no quorum" */
void message_add_endpoints(struct bounded_text *text, const struct cluster_view *view);

/* True if only --expect-cluster-id may keep an empty member from a bootstrap, as after an adoption. With
 * --bootstrap=never, as in the target of a migration, an empty volume is normal. */
bool message_misses_expected_cluster(const struct join_facts *facts, enum reason reason);
