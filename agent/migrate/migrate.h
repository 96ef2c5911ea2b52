/* `etcd-usher migrate`: prints the next step of a migration for the kubectl plugin (migrate/rules/migrate_decision.h).
 * It runs in a pod of the target site, with that pod's settings.
 * Each output line is one step: STEP NUMBER MEMBER REASON TEXT, separated by single spaces. STEP is a name from
 * migrate_step_name(), MEMBER is an ID in hex or "-", and TEXT is for display and extends to the end of the line. With
 * the single argument `network` it prints the disconnected members instead. With --output=json each line is one object
 * with the fields step, number, member (or null), reason and message, followed by voters, healthy_voters and
 * fault_tolerance, which are null without a quorum. Callers decide by step and reason; message is only for display. */
#pragma once

#include "migrate/rules/migrate_decision.h"
#include "usher/admin/admin.h"

#define MIGRATE_USAGE                                                                                                  \
    "expected source=REPLICAS:FULL_SIZE:agent (or :plain, for pods without etcd-usher), target= in the same form, "    \
    "ready=POD/ADDRESS,... (source pods that are ready or will return), prepared, clients-moved or back; or only the " \
    "word network"

/* For --dry-run: updates the facts as if the step had succeeded or the wait had ended. False at the end of the plan. */
bool migrate_simulate(struct admin_command *admin, struct migrate_facts *facts,
                      const struct migrate_decision *decision);
