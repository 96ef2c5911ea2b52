/* Builds the member rows of the status display (text, colours and order), and formats the lines of its summary. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "status_display.h"

static const char *name_of(const json_t *member)
{
    const char *name = json_text_of(member, "name");
    return name[0] != '\0' ? name : json_text_of(member, "slot"); /* etcd has a name only once the member has started */
}

void display_write_size(json_int_t bytes, char out[CELL_BYTES])
{
    static const char *const units[] = {"kB", "MB", "GB", "TB"};
    double size = (double)bytes / 1000;
    size_t unit = 0;

    for (; size >= 999.95 && unit + 1 < sizeof units / sizeof units[0]; unit++)
        size /= 1000;
    snprintf(out, CELL_BYTES, "%.1f %s", size, units[unit]);
}

static void put_count(struct cell *cell, json_int_t count)
{
    if (count >= 0)
        snprintf(cell->text, CELL_BYTES, "%lld", (long long)count);
}

static void put_text(struct cell *cell, const char *text)
{
    if (text[0] != '\0')
        snprintf(cell->text, CELL_BYTES, "%s", text);
}

static struct cell state_of(const json_t *member)
{
    const json_t *is_healthy = json_object_get(member, "is_healthy");
    const char *alarm = json_string_value(json_array_get(json_object_get(member, "alarms"), 0));
    const char *disk = json_text_of(json_object_get(member, "disk"), "state");

    if (alarm != NULL) {
        struct cell cell = {.tone = TONE_BAD};
        snprintf(cell.text, CELL_BYTES, "%.20s", alarm);
        return cell;
    }
    if (json_is_object(json_object_get(member, "learner")) && !json_is_true(is_healthy))
        return (struct cell){"joining", TONE_WARNING}; /* its etcd is starting, or receiving the snapshot */
    if (!value_is_true(member, "is_started"))
        return (struct cell){"not started", TONE_WARNING};
    if (strcmp(disk, "stalled") == 0)
        return (struct cell){"stalled", TONE_BAD};
    if (json_is_true(is_healthy) && strcmp(disk, "slow") == 0)
        return (struct cell){"slow disk", TONE_WARNING};
    if (json_is_true(is_healthy))
        return (struct cell){"healthy", TONE_GOOD};
    if (!json_is_false(is_healthy))
        return (struct cell){"not checked", TONE_FAINT};
    if (value_is_true(member, "has_no_quorum"))
        return (struct cell){"no quorum", TONE_WARNING}; /* it is running, so it needs no restart */
    if (value_is_true(member, "is_behind"))
        return (struct cell){"behind", TONE_BAD};
    return (struct cell){"no answer", TONE_BAD};
}

static void put_member(struct cell cells[COLUMNS], const json_t *member, const char *own_id)
{
    json_int_t size = value_count(member, "db_size_bytes"), in_use = value_count(member, "db_in_use_bytes");
    const char *id = json_text_of(member, "id"), *role = json_text_of(member, "role");

    for (size_t i = 0; i < COLUMNS; i++)
        snprintf(cells[i].text, CELL_BYTES, "%s", i == COLUMN_HERE ? "" : "-");
    put_text(&cells[COLUMN_HERE], id[0] != '\0' && strcmp(id, own_id) == 0 ? ">" : "");
    put_text(&cells[COLUMN_NAME], name_of(member));
    put_text(&cells[COLUMN_ID], id);
    put_text(&cells[COLUMN_SLOT], json_text_of(member, "slot"));
    put_text(&cells[COLUMN_ROLE], value_is_true(member, "is_leader") ? "leader" : role);
    cells[COLUMN_ROLE].tone = value_is_true(member, "is_leader") ? TONE_STRONG
                              : strcmp(role, "learner") == 0     ? TONE_WARNING
                                                                 : TONE_PLAIN;
    if (json_text_of(member, "version")[0] != '\0')
        snprintf(cells[COLUMN_VERSION].text, CELL_BYTES, "%.16s", json_text_of(member, "version"));
    if (size >= 0)
        display_write_size(size, cells[COLUMN_SIZE].text);
    if (size > 0 && in_use >= 0 && in_use <= size)
        snprintf(cells[COLUMN_IN_USE].text, CELL_BYTES, "%.0f %%", 100.0 * (double)in_use / (double)size);
    put_count(&cells[COLUMN_LAG], value_count(member, "entries_behind"));
    put_count(&cells[COLUMN_CLIENTS], value_count(member, "connections"));
    cells[COLUMN_STATE] = state_of(member);
}

/* Sorts by site and name; etcd lists members by ID. */
static int compare(const void *a, const void *b)
{
    const struct display_row *left = a, *right = b;
    int order = left->site < right->site ? -1 : left->site > right->site ? 1 : 0;

    if (order == 0)
        order = strverscmp(name_of(left->member), name_of(right->member));
    return order != 0 ? order : strcmp(json_text_of(left->member, "id"), json_text_of(right->member, "id"));
}

void display_find_sites(const json_t *array, struct sites *out)
{
    struct site_member members[MEMBERS_MAX];
    size_t count = json_array_size(array) < MEMBERS_MAX ? json_array_size(array) : MEMBERS_MAX;

    for (size_t i = 0; i < count; i++) {
        const json_t *member = json_array_get(array, i);
        members[i] = (struct site_member){.name = json_text_of(member, "name"),
                                          .slot = json_text_of(member, "slot"),
                                          .peer_url = json_text_of(member, "peer_url"),
                                          .is_voter = value_is_voter(member)};
    }
    sites_find(members, count, out);
}

struct display *display_new(const json_t *status)
{
    const json_t *members = json_object_get(json_object_get(status, "cluster"), "members");
    struct display *display = calloc(1, sizeof *display);

    if (display == NULL)
        return NULL;
    display_find_sites(members, &display->sites);
    for (; display->count < json_array_size(members) && display->count < MEMBERS_MAX; display->count++) {
        display->rows[display->count].member = json_array_get(members, display->count);
        display->rows[display->count].site = display->sites.of[display->count];
    }
    qsort(display->rows, display->count, sizeof display->rows[0], compare);
    for (size_t i = 0; i < display->count; i++) {
        put_member(display->rows[i].cells, display->rows[i].member, json_text_of(status, "member_id"));
        put_text(&display->rows[i].cells[COLUMN_SITE], display->sites.names[display->rows[i].site]);
    }
    return display;
}

void display_name(const struct display *display, size_t row, char out[CELL_BYTES])
{
    const char *name = display->rows[row].cells[COLUMN_NAME].text;
    size_t alike = 0;

    for (size_t i = 0; i < display->count; i++)
        alike += strcmp(display->rows[i].cells[COLUMN_NAME].text, name) == 0 ? 1 : 0;
    if (alike > 1 && display->sites.count > 1)
        snprintf(out, CELL_BYTES, "%.100s (%s)", name, display->sites.names[display->rows[row].site]);
    else
        snprintf(out, CELL_BYTES, "%.100s", name);
}

void summary_printf(const struct summary_sink *sink, const char *label, enum tone tone, const char *format, ...)
{
    char text[SUMMARY_BYTES];
    va_list values;

    va_start(values, format);
    (void)vsnprintf(text, sizeof text, format, values);
    va_end(values);
    sink->on_line(sink->self, label, tone, text);
}
