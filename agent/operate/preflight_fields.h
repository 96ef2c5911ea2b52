/* Shared by the files that fill the {braces} in the tables of findings: preflight_fields.c (who and where),
 * preflight_limits.c (how much, how long, which flags) and preflight_text.c (what both write with). */
#ifndef USHER_OPERATE_PREFLIGHT_FIELDS_H
#define USHER_OPERATE_PREFLIGHT_FIELDS_H

#include "usher/operate/preflight.h"
#include "usher/util/text_parts.h"

/* The place that a word is written to. */
struct writer {
    const struct preflight *preflight;
    const struct finding *finding;
    struct bounded_text *out;
    bool for_shell; /* into a command */
    size_t count;   /* of a list */
};

struct preflight_word {
    const char *word; /* with its braces; NULL ends a table */
    void (*write)(struct writer *to);
};
#define WORD(name, function)                                                                                           \
    {                                                                                                                  \
        "{" name "}", function                                                                                         \
    }
extern const struct preflight_word preflight_limit_words[];

static inline const struct cluster_view *view_of(const struct writer *to) { return &to->preflight->order.usher.view; }
static inline const struct settings *settings_of(const struct writer *to) { return to->preflight->order.settings; }

/* What others chose: in a command no character but those of names, addresses, numbers and paths. */
void preflight_add(struct writer *to, const char *text);
void preflight_add_one(struct writer *to, const char *text); /* of a list */
void preflight_add_size(struct writer *to, int64_t bytes);   /* < 0 = unknown */

/* Each member that the finding is about, from *at = 0 on; NULL = no more. */
const struct member *preflight_next(const struct writer *to, size_t *at);

#endif
