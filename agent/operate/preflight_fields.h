/* Shared by the files that expand the {placeholders} in the tables of findings: preflight_fields.c (members and URLs)
 * and preflight_limits.c (sizes, times and flags). */
#pragma once

#include "usher/operate/preflight.h"

/* The context in which a placeholder is expanded. */
struct writer {
    const struct preflight *preflight;
    const struct finding *finding;
    struct bounded_text *out;
    bool for_shell; /* the text is part of a shell command */
    size_t count;   /* list items written so far */
};

struct preflight_placeholder {
    const char *name; /* with its braces; NULL ends a table */
    void (*write)(struct writer *to);
};
extern const struct preflight_placeholder preflight_member_placeholders[], preflight_limit_placeholders[];

static inline const struct cluster_view *view_of(const struct writer *to) { return &to->preflight->admin.usher.view; }
static inline const struct settings *settings_of(const struct writer *to) { return to->preflight->admin.settings; }

/* Appends untrusted text. In a shell command, characters that no name, address, number or path has become '?'. */
void preflight_add(struct writer *to, const char *text);
void preflight_add_item(struct writer *to, const char *text); /* appends a list item */

/* Iterates over the members that the finding is about. Start with *at = 0. Returns NULL at the end. */
const struct member *preflight_next_member(const struct writer *to, size_t *at);
