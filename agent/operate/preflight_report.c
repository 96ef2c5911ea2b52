#include <jansson.h>
#include <string.h>

#include "preflight_fields.h"
#include "usher/util/json_fields.h"
#include "usher/util/terminal_text.h"

/* The expanded texts of a finding: evidence, remedy, and the command to paste ("" = none). */
struct texts {
    struct bounded_text seen, todo, line;
};

static const struct preflight_placeholder *placeholder_at(const struct preflight_placeholder *placeholder,
                                                          const char *text)
{
    while (placeholder->name != NULL && strncmp(text, placeholder->name, strlen(placeholder->name)) != 0)
        placeholder++;
    return placeholder->name != NULL ? placeholder : NULL;
}

void preflight_fill(const struct preflight *preflight, const struct finding *finding, const char *text, bool for_shell,
                    struct bounded_text *out)
{
    while (*text != '\0') {
        size_t plain = strcspn(text, "{");
        const struct preflight_placeholder *placeholder = placeholder_at(preflight_member_placeholders, text + plain);
        (void)bounded_text_add(out, text, plain);
        text += plain;
        if (placeholder == NULL)
            placeholder = placeholder_at(preflight_limit_placeholders, text);
        if (placeholder != NULL) {
            struct writer to = {preflight, finding, out, for_shell, 0};
            placeholder->write(&to);
            text += strlen(placeholder->name);
        } else if (*text != '\0') {
            (void)bounded_text_add(out, text++, 1);
        }
    }
}

static void fill(const struct preflight *preflight, const struct finding *finding, struct texts *out)
{
    const struct bounded_text empty = {.max_bytes = FINDING_TEXT_BYTES};
    const char *end = strchr(finding->fix, '\n');
    char todo[FINDING_TEXT_BYTES];

    *out = (struct texts){empty, empty, empty};
    snprintf(todo, sizeof todo, "%.*s", (int)strcspn(finding->fix, "\n"), finding->fix);
    preflight_fill(preflight, finding, finding->seen, false, &out->seen);
    preflight_fill(preflight, finding, todo, false, &out->todo);
    if (end != NULL)
        preflight_fill(preflight, finding, end + 1, true, &out->line);
}

static void done(struct texts *texts)
{
    bounded_text_done(&texts->seen);
    bounded_text_done(&texts->todo);
    bounded_text_done(&texts->line);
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

void preflight_report(const struct preflight *preflight, struct bounded_text *out)
{
    size_t counts[SEVERITY_STOP + 1] = {0};

    for (size_t i = 0; i < preflight->finding_count; i++) {
        const struct finding *finding = &preflight->findings[i];
        struct texts texts;
        fill(preflight, finding, &texts);
        counts[finding->severity]++;
        (void)bounded_text_printf(out, "%s  %s (%s)\n", severity_name(finding->severity), finding->sentence,
                                  finding->name);
        add_line(out, "      ", finding->is_ignored ? "IGNORED by --ignore-checks: this check failed" : "");
        add_line(out, "      ", bounded_text_c(&texts.seen));
        if (finding->fix != preflight_no_fix)
            add_line(out, "      ", bounded_text_c(&texts.todo));
        add_line(out, "        ", bounded_text_c(&texts.line));
        (void)bounded_text_add_c(out, "\n");
        done(&texts);
    }
    if (counts[SEVERITY_STOP] > 0)
        (void)bounded_text_printf(out, "To mend before the move: %zu (checks that block the migration)",
                                  counts[SEVERITY_STOP]);
    else
        (void)bounded_text_add_c(out, "Nothing stops the move; no check blocks the migration");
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
        struct texts texts;
        fill(preflight, finding, &texts);
        (void)json_array_append_new(findings,
                                    json_pack("{s:s, s:s, s:s, s:o, s:o, s:o, s:o, s:b}", "name", finding->name,
                                              "severity", severity_name(finding->severity), "sentence",
                                              finding->sentence, "seen", foreign_text(bounded_text_c(&texts.seen)),
                                              "fix", foreign_text(bounded_text_c(&texts.todo)), "paste",
                                              foreign_text(bounded_text_c(&texts.line)), "members",
                                              members_of(preflight, finding), "ignored", finding->is_ignored));
        done(&texts);
    }
    text = json_dumps(findings, JSON_INDENT(2));
    is_done = text != NULL && json_array_size(findings) == preflight->finding_count && bounded_text_add_c(out, text) &&
              bounded_text_add_c(out, "\n");
    free(text);
    json_decref(findings);
    return is_done;
}
