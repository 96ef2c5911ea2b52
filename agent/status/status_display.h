/* The status display shared by the terminal (status_table.c) and the browser (page_html.c): the same members, text and
 * colours, built from the status document. Private to those two, and to the metrics. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#include "sites.h"
#include "usher/compiler.h"
#include "usher/util/json_fields.h"

/* -- accessors for the status document: a missing, null or mistyped value is unknown -- */
static inline bool value_is_true(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

static inline bool value_is_voter(const json_t *member) { return !json_text_is(member, "role", "learner"); }

/* -1 = unknown. */
static inline json_int_t value_count(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_integer(value) && json_integer_value(value) >= 0 ? json_integer_value(value) : -1;
}

/* -1 = unknown. */
static inline double value_seconds(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_number(value) && json_number_value(value) >= 0 ? json_number_value(value) : -1;
}

enum tone { TONE_PLAIN = 0, TONE_GOOD, TONE_BAD, TONE_WARNING, TONE_STRONG, TONE_FAINT };

/* -- the members -- */
enum column {
    COLUMN_HERE = 0, /* marks the pod that was queried */
    COLUMN_NAME,
    COLUMN_SITE,
    COLUMN_ID,
    COLUMN_SLOT,
    COLUMN_ROLE,
    COLUMN_VERSION,
    COLUMN_SIZE,
    COLUMN_IN_USE,
    COLUMN_LAG,
    COLUMN_CLIENTS,
    COLUMN_STATE,
    COLUMNS,
};

enum { CELL_BYTES = 256, SUMMARY_BYTES = 4096 };

struct cell {
    char text[CELL_BYTES]; /* "-" = unknown */
    enum tone tone;
};

struct display_row {
    const json_t *member; /* borrowed from the document */
    size_t site;
    struct cell cells[COLUMNS];
};

struct display {
    size_t count;
    struct display_row rows[MEMBERS_MAX]; /* by site, then by name in natural order: etcd-2 before etcd-10 */
    struct sites sites;                   /* its `of` is in the order of the document; use each row's `site` */
};

/* Groups the document's array of members. */
void display_find_sites(const json_t *array, struct sites *out);
/* Returns a node without which the other voters are no quorum, or "" if there is none. Returns NULL if that is unknown,
 * as it is outside Kubernetes. With fewer than three voters no node may fail anyway, and none is named. */
const char *display_find_critical_node(const json_t *members);
/* Builds the display, which borrows from `status`. Release it with free(). Returns NULL if out of memory. */
struct display *display_new(const json_t *status);
/* Writes a member's display name, which includes its site if another member has the same name. */
void display_name(const struct display *display, size_t row, char out[CELL_BYTES]);

/* Formats a size, such as "8.1 MB". */
void display_write_size(json_int_t bytes, char out[CELL_BYTES]);

/* -- the summary: fault tolerance, this pod's state, what it waits for, and the next step -- */
struct summary_sink {
    void *self;
    void (*on_line)(void *self, const char *label, enum tone tone, const char *text);
};

/* The restore that is in progress, if any. It explains everything else, so it comes first. True if there is one. */
bool display_summarize_restore(const json_t *status, const struct summary_sink *sink);
void display_summarize(const struct display *display, const json_t *status, const struct summary_sink *sink);
void summary_printf(const struct summary_sink *sink, const char *label, enum tone tone, const char *format, ...)
    USHER_PRINTF(4, 5);
/* Parts of display_summarize(): the sites, the nodes, and unreachable members (status_topology.c). */
void display_summarize_nodes(const struct display *display, const json_t *status, const struct summary_sink *sink);
void display_summarize_sites(const struct display *display, const json_t *status, const struct summary_sink *sink);
void display_summarize_network(const struct display *display, const struct summary_sink *sink);
