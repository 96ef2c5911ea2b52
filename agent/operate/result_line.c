#include "result_line.h"

#include <stdio.h>
#include <stdlib.h>

#include "usher/util/foreign_text.h"

static void print_to_stderr(void *self, const char *line)
{
    (void)self;
    fprintf(stderr, "%s\n", line);
}

struct result_line result_line_begin(struct admin_command *admin, bool output_carries_data)
{
    struct result_line line = {.self = admin->callback_self};

    if (admin->settings->output == STATUS_OUTPUT_JSON)
        line.print = output_carries_data ? print_to_stderr : admin->say;
    if (line.print != NULL || output_carries_data)
        admin->say = print_to_stderr;
    return line;
}

void result_line_print(const struct result_line *line, enum usher_exit exit, enum reason reason,
                       const struct usher_error *err, json_t *fields)
{
    bool is_ok = exit == USHER_EXIT_DONE;
    json_t *result = json_pack("{sb ss so}", "ok", is_ok, "reason",
                               reason_name(reason == REASON_UNKNOWN ? REASON_COMMAND_FAILED : reason), "message",
                               foreign_text(is_ok ? reason_sentence(reason) : err->text));
    char *text = fields == NULL || json_object_update(result, fields) == 0 ? json_dumps(result, JSON_COMPACT) : NULL;

    if (line->print != NULL && text != NULL)
        line->print(line->self, text);
    free(text);
    json_decref(result);
    json_decref(fields);
}

json_t *result_line_id(uint64_t id)
{
    char text[ID_TEXT_BYTES];

    id_to_hex(id, text);
    return id == 0 ? json_null() : json_string(text);
}
