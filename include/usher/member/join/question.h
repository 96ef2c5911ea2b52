/* A pod's request for approval: a decision that a permit would unblock. It is published for `kubectl usher approve`, as
 * one JSON object with "reason", "message", "seen", "next", "permit" (such as "archive=570cef034c4d201") and
 * "config_map" (null unless the set record is a ConfigMap). */
#pragma once

#include <jansson.h>

#include "usher/member/usher.h"
#include "usher/util/text_file.h"

/* "permit" and "config_map" as a new object. NULL if the decision offers no permit, or memory is short. */
json_t *question_fields(const struct settings *settings, const struct join_decision *decision);

/* Writes question.json in the plan directory, or removes it if the decision offers no permit. Does nothing while the
 * question stays the same. A failure is logged, and tried again at the next call. */
void question_publish(struct usher *usher, const struct join_decision *decision, const struct message *message);
void question_withdraw(struct usher *usher);

/* Reads question.json. TEXT_FILE_ABSENT means that no approval is pending. */
USHER_MUST_CHECK enum text_file_state question_read(const struct settings *settings, struct bounded_text *out_text,
                                                    struct usher_error *err);

enum { QUESTION_FILE_BYTES = 16 * 1024 };
