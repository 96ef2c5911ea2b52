/* `etcd-usher move WORD...`: what the kubectl plugin does next in a move (core/operate/migrate_decision.h). Run in a
 * pod of the new side, with its settings.
 *
 * Each line that it says is one step: STEP NUMBER MEMBER REASON TEXT, parted by single blanks; MEMBER is an ID in hex
 * or "-", TEXT is for people and goes to the end of the line. Steps are those of move_step_name(). With the one word
 * `network` it says no step, but who does not reach whom.
 *
 * With --output=json each line is one object with the fields step, number, member (or null), reason and message,
 * followed by voters, healthy_voters and fault_tolerance, which are null without a quorum. Callers decide by step and
 * reason; message is only for display. */
#ifndef USHER_OPERATE_MIGRATE_H
#define USHER_OPERATE_MIGRATE_H

#include "usher/core/operate/migrate_decision.h"
#include "usher/operate/admin.h"

#define MOVE_WORDS                                                                                                     \
    "expected source=REPLICAS:FULL_SIZE:agent (or :plain, for pods without etcd-usher), target= in the same form, "    \
    "ready=POD/ADDRESS,... (source pods that are ready or will return), prepared, clients-moved or back; or only the " \
    "word network"

enum usher_exit move_next(struct order *order, struct usher_error *err);

/* --dry-run: changes what was seen as if the step had worked, or the wait had ended. False: the plan ends here. */
bool move_pretend(struct order *order, struct move_facts *facts, const struct move_decision *decision);

#endif
