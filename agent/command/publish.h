/* From the loop's own state to the snapshot that HTTP and the control socket read. */
#ifndef USHER_COMMAND_PUBLISH_H
#define USHER_COMMAND_PUBLISH_H

#include "usher/serve/published_status.h"
#include "usher/sidecar/sidecar.h"

/* `out` is the one that was filled before, or zeroed: what was heard of the other members stays for a while. */
void publish_fill(const struct sidecar *sidecar, struct snapshot *out);

/* Some care of the sidecar asked a member for its status; NULL = it did not answer. Goes into the snapshot that is
 * filled next. */
void publish_note_status(struct snapshot *out, const char *address, const struct etcd_status *status_or_null,
                         int64_t now_ms);

/* -- publish_members.c, for publish_fill -- */
void publish_members(const struct sidecar *sidecar, const struct snapshot_member *before, size_t before_count,
                     struct snapshot *out);
void publish_ports(const struct settings *settings, struct snapshot *out);

#endif
