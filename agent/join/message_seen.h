/* Builds the evidence of a join message: what was seen on the volume, in the set record and at the endpoints. */
#pragma once

#include "usher/join/message.h"

void message_add_seen(struct bounded_text *text, const struct join_facts *facts, const struct join_decision *decision,
                      const struct message_details *details);
/* Appends `before` and the ID as etcdctl prints it; nothing if the ID is 0. */
void message_add_hex(struct bounded_text *text, const char *before, uint64_t id);
