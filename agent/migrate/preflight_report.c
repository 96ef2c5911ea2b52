#include <jansson.h>
#include <string.h>

#include "preflight.h"
#include "usher/util/json_fields.h"

/* The evidence, the remedy, and the command to paste; "" = none. */
struct texts {
    char seen[MESSAGE_BYTES], fix[MESSAGE_BYTES], paste[FINDING_TEXT_BYTES];
};

static void describe(const struct preflight *preflight, const struct finding *finding, struct texts *out)
{
    struct message message;
    struct message_parts parts;

    preflight_describe(preflight, finding, &message);
    parts = message_parts(&message);
    snprintf(out->seen, sizeof out->seen, "%.*s", (int)parts.seen.bytes, parts.seen.at);
    snprintf(out->fix, sizeof out->fix, "%.*s", (int)parts.next.bytes, parts.next.at);
    preflight_command(preflight, finding, out->paste);
}

static const char *severity_name(enum severity severity)
{
    return severity == SEVERITY_STOP ? "stop" : severity == SEVERITY_WARN ? "warn" : "note";
}

/* Names and URLs are untrusted, and this text goes to a terminal. */
static void add_line(struct bounded_text *out, const char *before, const char *text)
{
    static const struct terminal plain = {0};
    char clean[FINDING_TEXT_BYTES];

    terminal_text_clean(&plain, text, clean, sizeof clean);
    if (clean[0] != '\0')
        (void)bounded_text_printf(out, "%s%s\n", before, clean);
}

/* With --for-plugin, this replaces the summary: the plugin combines the results of several pods. */
static void add_result(const struct preflight *preflight, bool is_ok, struct bounded_text *out)
{
    json_t *names = json_array(), *result;
    bool has_ignored = false, is_complete = true;
    char *text;

    for (size_t i = 0; i < preflight->finding_count; i++) {
        is_complete &= json_array_append_new(names, json_string(preflight->findings[i].name)) == 0;
        has_ignored |= preflight->findings[i].is_ignored;
    }
    result = json_pack("{s:b, s:o, s:b}", "ok", is_ok, "findings", names, "has_ignored", has_ignored);
    text = json_dumps(result, JSON_COMPACT);
    /* Without this line, the plugin reports that the checks could not run. */
    if (is_complete && text != NULL)
        (void)bounded_text_printf(out, "%s\n", text);
    free(text);
    json_decref(result);
}

/* Installed kubectl plugins match "To mend before the move: " and "Nothing stops the move;". */
static void add_verdict(const struct preflight *preflight, size_t stop_count, struct bounded_text *out)
{
    if (preflight->admin.is_on_terminal && stop_count > 0)
        (void)bounded_text_printf(out, "Checks that block the migration: %zu", stop_count);
    else if (preflight->admin.is_on_terminal)
        (void)bounded_text_add_c(out, "Passed: no check blocks the migration");
    else if (stop_count > 0)
        (void)bounded_text_printf(out, "To mend before the move: %zu (checks that block the migration)", stop_count);
    else
        (void)bounded_text_add_c(out, "Nothing stops the move; no check blocks the migration");
}

void preflight_report(const struct preflight *preflight, struct bounded_text *out)
{
    size_t counts[SEVERITY_STOP + 1] = {0};

    for (size_t i = 0; i < preflight->finding_count; i++) {
        const struct finding *finding = &preflight->findings[i];
        struct texts texts = {.seen = ""};
        describe(preflight, finding, &texts);
        counts[finding->severity]++;
        (void)bounded_text_printf(out, "%s  %s (%s)\n", severity_name(finding->severity), finding->sentence,
                                  finding->name);
        add_line(out, "      ", finding->is_ignored ? "IGNORED by --ignore-checks: this check failed" : "");
        add_line(out, "      ", texts.seen);
        add_line(out, "      ", texts.fix);
        add_line(out, "        ", texts.paste);
        (void)bounded_text_add_c(out, "\n");
    }
    if (preflight->admin.settings->is_for_plugin) {
        add_result(preflight, counts[SEVERITY_STOP] == 0, out);
        return;
    }
    add_verdict(preflight, counts[SEVERITY_STOP], out);
    (void)bounded_text_printf(out, "; warnings: %zu; notes: %zu. Nothing was changed.\n", counts[SEVERITY_WARN],
                              counts[SEVERITY_NOTE]);
}

static json_t *members_of(const struct preflight *preflight, const struct finding *finding)
{
    const struct member_list *list = &preflight->admin.usher.view.list;
    json_t *members = json_array();

    for (size_t i = 0; preflight->admin.usher.view.live == LIVE_REACHABLE && i < list->count; i++)
        if ((finding->about >> i & 1U) != 0)
            (void)json_array_append_new(members, json_hex_id(list->members[i].id.value));
    return members;
}

bool preflight_report_json(const struct preflight *preflight, struct bounded_text *out)
{
    json_t *findings = json_array();
    char *text;
    bool is_done;

    for (size_t i = 0; i < preflight->finding_count; i++) {
        const struct finding *finding = &preflight->findings[i];
        struct texts texts = {.seen = ""};
        describe(preflight, finding, &texts);
        (void)json_array_append_new(findings,
                                    json_pack("{s:s, s:s, s:s, s:o, s:o, s:o, s:o, s:b}", "name", finding->name,
                                              "severity", severity_name(finding->severity), "sentence",
                                              finding->sentence, "seen", foreign_text(texts.seen), "fix",
                                              foreign_text(finding->fix != NULL ? texts.fix : "Nothing"), "paste",
                                              foreign_text(texts.paste), "members", members_of(preflight, finding),
                                              "ignored", finding->is_ignored));
    }
    text = json_dumps(findings, JSON_INDENT(2));
    is_done = text != NULL && json_array_size(findings) == preflight->finding_count && bounded_text_add_c(out, text) &&
              bounded_text_add_c(out, "\n");
    free(text);
    json_decref(findings);
    return is_done;
}
