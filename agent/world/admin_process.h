/* An order that the sidecar gives by itself is carried out by `etcd-usher ORDER` in a process of its own: the loop
 * beside etcd waits for nobody. */
#ifndef USHER_WORLD_ADMIN_PROCESS_H
#define USHER_WORLD_ADMIN_PROCESS_H

#include "usher/core/cluster/ids.h"
#include "usher/settings/settings.h"
#include "usher/util/child.h"

struct order_process {
    struct child child;
    const char *name; /* of the order */
    bool was_begun;
};

/* `words`: the order's name and what follows it, ending with NULL; a --timeout is added, so that it says itself when
 * the time is over. Settings go by variables. *process: NULL at first. The name is borrowed. */
USHER_MUST_CHECK bool order_process_begin(struct order_process **process, const struct settings *settings,
                                          const char *const words[], struct deadline deadline, struct usher_error *err);
/* UNKNOWN: it goes on, or there is none. YES: it has ended well, and its output is there. NO: err has its last words.
 * Each end is told once. */
enum tri order_process_ask(struct order_process *process_or_null, struct usher_error *err);
void order_process_end(struct order_process *process_or_null);

void order_process_free(struct order_process *process); /* waits until it has ended; NULL is fine */

#endif
