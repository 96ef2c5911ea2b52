#include "usher/join/question.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/util/foreign_text.h"
#include "usher/util/log.h"
#include "usher/util/text_parts.h"

enum { QUESTION_MODE = 0640, QUESTION_PATH_BYTES = PATH_BYTES + 32, PERMIT_TEXT_BYTES = PERMIT_NAME_BYTES + 16 };

static const char *path_of(const struct settings *settings, char out[QUESTION_PATH_BYTES])
{
    snprintf(out, QUESTION_PATH_BYTES, "%s/question.json", settings->plan_dir);
    return out;
}

static bool offered_permit(const struct join_decision *decision, char out[PERMIT_TEXT_BYTES])
{
    const struct permit *permit = &decision->would_help;
    bool needs_operator =
        decision->action == JOIN_REFUSE || decision->action == JOIN_WAIT || decision->action == JOIN_HOLD_REMOVED;
    char hex[ID_TEXT_BYTES];

    if (!needs_operator || permit->kind == PERMIT_UNKNOWN || (permit->id == 0 && permit->name[0] == '\0'))
        return false;
    id_to_hex(permit->id, hex);
    snprintf(out, PERMIT_TEXT_BYTES, "%s=%s", permit_kind_name(permit->kind), permit->id != 0 ? hex : permit->name);
    return true;
}

json_t *question_fields(const struct settings *settings, const struct join_decision *decision)
{
    static const char prefix[] = "configmap:";
    bool is_config_map = strncmp(settings->set_record, prefix, sizeof prefix - 1) == 0;
    char permit[PERMIT_TEXT_BYTES];

    if (!offered_permit(decision, permit))
        return NULL;
    return json_pack("{so so}", "permit", foreign_text(permit), "config_map",
                     is_config_map ? foreign_text(settings->set_record + sizeof prefix - 1) : json_null());
}

static json_t *part_json(const struct text_part *part)
{
    char text[4096];

    snprintf(text, sizeof text, "%.*s", (int)part->bytes, part->bytes > 0 ? part->at : "");
    return foreign_text(text);
}

static bool write_question(const struct settings *settings, const struct join_decision *decision, const char *message,
                           struct usher_error *err)
{
    const struct text_parts parts = text_parts_read(message);
    json_t *question =
        json_pack("{ss so so so}", "reason", reason_name(decision->reason), "message", part_json(&parts.headline),
                  "seen", part_json(&parts.seen), "next", part_json(&parts.next));
    char *text = json_object_update_new(question, question_fields(settings, decision)) == 0
                     ? json_dumps(question, JSON_COMPACT)
                     : NULL;
    char path[QUESTION_PATH_BYTES];
    bool is_written = text != NULL
                          ? text_file_write(path_of(settings, path), text, strlen(text), QUESTION_MODE, false, err)
                          : usher_error_set(err, "out of memory");

    free(text);
    json_decref(question);
    return is_written;
}

void question_publish(struct usher *usher, const struct join_decision *decision, const char *message)
{
    char permit[PERMIT_TEXT_BYTES], key[sizeof usher->question] = "none", path[QUESTION_PATH_BYTES];
    bool asks = offered_permit(decision, permit);
    struct usher_error err = {0};

    if (asks)
        snprintf(key, sizeof key, "%d %s", (int)decision->reason, permit);
    if (strcmp(key, usher->question) == 0)
        return;
    /* Remove the old file first: on a full disk it would otherwise outlive its decision. */
    if (text_file_remove(path_of(usher->settings, path), &err) &&
        (!asks || write_question(usher->settings, decision, message, &err))) {
        memcpy(usher->question, key, sizeof key);
        return;
    }
    usher->question[0] = '\0';
    log_debug("cannot update question.json: %s", err.text);
}

void question_withdraw(struct usher *usher) { question_publish(usher, &(struct join_decision){0}, ""); }

enum text_file_state question_read(const struct settings *settings, struct bounded_text *out_text,
                                   struct usher_error *err)
{
    char path[QUESTION_PATH_BYTES];

    return text_file_read(path_of(settings, path), QUESTION_FILE_BYTES, out_text, err);
}
