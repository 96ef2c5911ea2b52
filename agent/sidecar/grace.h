/* How long may our pod's end take? A hook and the stop signal that follows it are one end with one deadline: the
 * kubelet's clock runs from the first. */
#ifndef AGENT_SIDECAR_GRACE_H
#define AGENT_SIDECAR_GRACE_H

#include "usher/sidecar/iteration.h"

/* For the loop: a stop signal came; somebody begins to wait for a verdict. */
void grace_begin_stop(struct turn *turn, int64_t now_ms);
void grace_begin_request(struct turn *turn, enum leave_asked how, int64_t now_ms);

/* What a verdict may take, from leaving_since_ms on. */
int64_t grace_limit_ms(const struct turn *turn);

/* The end that runs has had all of its time: nobody else is asked any more. */
bool grace_is_over(const struct turn *turn, int64_t now_ms);

/* The same for a sidecar that was told to stop, which has a last word of its own. */
bool grace_ends_stop(const struct turn *turn, int64_t now_ms);

/* Of so much that the kubelet gives, etcd needs the rest for its own stop. */
int64_t grace_for_leaving_ms(int64_t grace_ms);

#endif
