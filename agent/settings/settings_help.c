/* Prints the flags of a command, from the rows of settings_table.c. */
#include <stdio.h>

#include "settings_parse.h"
#include "usher/util/terminal_text.h"

enum { TERM_BYTES = 64, TEXT_BYTES = 512 };

struct section {
    enum settings_command command;
    enum help_detail detail;
    const char *heading;
    size_t count;
    const struct setting *flags[SETTINGS_MAX];
};

bool help_lists(enum help_detail detail, enum help_mark mark) { return detail == HELP_COMPLETE || mark == MARK_NONE; }

const char *help_mark_text(enum help_mark mark)
{
    switch (mark) {
    case MARK_INTERNAL: return " (internal)";
    case MARK_DEPRECATED: return " (deprecated)";
    case MARK_NONE: break;
    }
    return "";
}

void help_print_wrapped(FILE *to, const char *text, size_t indent)
{
    struct bounded_text lines = {.max_bytes = 16 * TEXT_BYTES};

    terminal_text_wrap(&(struct terminal){.columns = HELP_COLUMNS}, text, indent, &lines);
    fputs(bounded_text_c(&lines), to);
    bounded_text_done(&lines);
}

static int format_term(const struct setting *setting, char out[TERM_BYTES])
{
    if (setting->value_name == NULL)
        return snprintf(out, TERM_BYTES, "--%s", setting->flag);
    return snprintf(out, TERM_BYTES, "--%s %s", setting->flag, setting->value_name);
}

static void append_variables(const struct setting *setting, char text[TEXT_BYTES])
{
    char variable[64];

    variable_of("USHER", setting->flag, variable);
    text_append(text, TEXT_BYTES, " ", "[%s", variable);
    for (size_t i = 0; i < 2 && setting->variables[i] != NULL; i++)
        text_append(text, TEXT_BYTES, ", ", "%s", setting->variables[i]);
    text_append(text, TEXT_BYTES, "", "]");
}

static void print_flag(FILE *to, const struct section *section, const struct setting *setting, int width)
{
    char term[TERM_BYTES], text[TEXT_BYTES];

    (void)format_term(setting, term);
    snprintf(text, sizeof text, "%s%s", setting_help(section->command, setting), help_mark_text(setting->mark));
    if (setting->fallback != NULL && setting->value_name != NULL)
        text_append(text, sizeof text, " ", "(default: %s)", setting->fallback);
    if (section->detail == HELP_COMPLETE && !setting->is_flag_only && !setting->is_consent)
        append_variables(setting, text);
    fprintf(to, "  %-*s  ", width, term);
    help_print_wrapped(to, text, (size_t)width + 4);
}

static void print_alias(FILE *to, const struct section *section, const struct setting *setting, int width)
{
    char help[TEXT_BYTES];
    const struct setting alias = {
        .flag = setting->alias, .value_name = setting->value_name, .mark = MARK_DEPRECATED, .help = help};

    snprintf(help, sizeof help, "alias of --%s", setting->flag);
    if (help_lists(section->detail, alias.mark))
        print_flag(to, section, &alias, width);
}

static void print_section(FILE *to, const struct section *section)
{
    char term[TERM_BYTES];
    int width = 0;

    if (section->count > 0)
        fprintf(to, "\n%s:\n", section->heading);
    for (size_t i = 0; i < section->count; i++) {
        int length = format_term(section->flags[i], term);
        width = length > width ? length : width;
    }
    for (size_t i = 0; i < section->count; i++) {
        print_flag(to, section, section->flags[i], width);
        if (section->flags[i]->alias != NULL)
            print_alias(to, section, section->flags[i], width);
    }
}

static bool section_has(const struct section *section, const struct setting *setting)
{
    for (size_t i = 0; i < section->count; i++)
        if (section->flags[i] == setting)
            return true;
    return false;
}

/* Skips a setting that this help does not list. No setting is added twice, so the section cannot overflow. */
static void section_add(struct section *section, const struct setting *setting)
{
    if (setting_is_for(section->command, setting) && help_lists(section->detail, setting->mark) &&
        !section_has(section, setting))
        section->flags[section->count++] = setting;
}

static void print_shared_flags(FILE *to, const struct section *own)
{
    struct section shared = {.command = own->command, .detail = own->detail};

    for (size_t i = 0; i < setting_count; i++) {
        const struct setting *setting = &settings_table[i];
        if (setting->group == NULL || section_has(own, setting))
            continue;
        if (setting->group != shared.heading) {
            print_section(to, &shared);
            shared.heading = setting->group;
            shared.count = 0;
        }
        section_add(&shared, setting);
    }
    print_section(to, &shared);
}

void settings_print_flags(FILE *to, enum settings_command command, const char *first, enum help_detail detail)
{
    struct section own = {.command = command, .detail = detail, .heading = "flags"};
    char name[ENTRY_BYTES];

    while (parse_next_entry(&first, " ", name)) {
        const struct setting *setting = setting_find(name);
        if (setting != NULL)
            section_add(&own, setting);
    }
    for (size_t i = 0; i < setting_count; i++)
        if (settings_table[i].group == NULL)
            section_add(&own, &settings_table[i]);
    print_section(to, &own);
    if (detail == HELP_COMPLETE)
        print_shared_flags(to, &own);
}
