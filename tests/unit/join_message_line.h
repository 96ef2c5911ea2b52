/* The join's messages as one line, for assertions on their text. */
#pragma once

#include "usher/member/messages/message.h"
#include "usher/member/messages/wait_details.h"

static inline void join_message_line(const struct join_facts *facts, const struct join_decision *decision,
                                     const struct message_details *with, char *out, size_t out_bytes)
{
    struct message message;

    message_for_join(facts, decision, with, &message);
    message_copy_line(&message, out, out_bytes);
}

/* The evidence and the next step, without the headline. */
static inline void unavailable_voters_line(const struct usher *agent, const char *address, char *out, size_t out_bytes)
{
    struct message message;

    wait_details_describe_unavailable(agent, address, &message);
    snprintf(out, out_bytes, "%s", message_parts(&message).seen.at);
}
