/* The invariants of a join decision in a scene. */
#pragma once

#include "scene.h"

struct judged {
    const struct scene *scene;
    const struct join_decision *decision;
};

void judged_describe(const void *judged);
/* Safety: decisions that must never be made. */
void join_rules_safe(const struct scene *scene, const struct join_decision *decision);
/* Liveness: decisions that must be made. */
void join_rules_live(const struct scene *scene, const struct join_decision *decision);
/* Adds the permit that a decision names, decides again, and removes the permit. This is slow, so the caller samples. */
void join_rules_permit_helps(struct scene *scene, const struct join_decision *decision);
bool join_decisions_equal(const struct join_decision *a, const struct join_decision *b);

/* No guard applies: etcd is not running, the data directory is usable, this pod's member was not removed, and both
 * the disk and the cluster were inspected. */
bool scene_guards_pass(const struct scene *scene);
bool scene_is_foreign(const struct scene *scene);
bool scene_shows_connection(const struct scene *scene);     /* peer metrics show that the local member is connected */
bool scene_needs_rejoin_consent(const struct scene *scene); /* the StatefulSet migrated away, and this volume is new */
/* Checks the commands that a message suggests, by the same standard as decisions. */
void join_rules_advice(const struct scene *scene, const struct join_decision *decision);
