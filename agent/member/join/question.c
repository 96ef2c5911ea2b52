#include "usher/member/join/question.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/member/join/plan.h"
#include "usher/member/messages/message.h"
#include "usher/util/json_fields.h"
#include "usher/util/log.h"

json_t *question_fields(const struct settings *settings, const struct join_decision *decision)
{
    static const char prefix[] = "configmap:";
    bool is_config_map = strncmp(settings->set_record, prefix, sizeof prefix - 1) == 0;
    char permit[PERMIT_TEXT_BYTES];

    if (!message_offered_permit(decision, permit))
        return NULL;
    return json_pack("{so so}", "permit", foreign_text(permit), "config_map",
                     is_config_map ? foreign_text(settings->set_record + sizeof prefix - 1) : json_null());
}

static bool write_question(const struct settings *settings, const struct join_decision *decision,
                           const struct message *message, struct usher_error *err)
{
    const struct message_parts parts = message_parts(message);
    json_t *question = json_pack("{ss so so so}", "reason", reason_name(decision->reason), "message",
                                 foreign_text_part(parts.headline), "seen", foreign_text_part(parts.seen), "next",
                                 foreign_text_part(parts.next));
    char *text = json_object_update_new(question, question_fields(settings, decision)) == 0
                     ? json_dumps(question, JSON_COMPACT)
                     : NULL;
    bool is_written = text != NULL ? plan_dir_write(settings, "question.json", text, strlen(text), err)
                                   : usher_error_set(err, "out of memory");

    free(text);
    json_decref(question);
    return is_written;
}

void question_publish(struct usher *usher, const struct join_decision *decision, const struct message *message)
{
    char permit[PERMIT_TEXT_BYTES], key[sizeof usher->question] = "none";
    bool asks = message_offered_permit(decision, permit);
    struct usher_error err = {0};

    if (asks)
        snprintf(key, sizeof key, "%d %s", (int)decision->reason, permit);
    if (strcmp(key, usher->question) == 0)
        return;
    /* Remove the old file first: on a full disk it would otherwise outlive its decision. */
    if (plan_dir_remove(usher->settings, "question.json", &err) &&
        (!asks || write_question(usher->settings, decision, message, &err))) {
        memcpy(usher->question, key, sizeof key);
        return;
    }
    usher->question[0] = '\0';
    log_failure(LOG_LEVEL_DEBUG, &err, "cannot update question.json");
}

void question_withdraw(struct usher *usher) { question_publish(usher, &(struct join_decision){0}, NULL); }

enum text_file_state question_read(const struct settings *settings, struct bounded_text *out_text,
                                   struct usher_error *err)
{
    char path[PLAN_PATH_BYTES];

    return text_file_read(plan_dir_path(settings, "question.json", path), QUESTION_FILE_BYTES, out_text, err);
}
