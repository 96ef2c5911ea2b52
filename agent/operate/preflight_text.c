/* Output helpers for the placeholders of findings. */
#include <ctype.h>
#include <string.h>

#include "preflight_fields.h"

void preflight_add(struct writer *to, const char *text)
{
    for (; *text != '\0'; text++) {
        bool is_plain = isalnum((unsigned char)*text) != 0 || strchr("-._:/[],=%+@", *text) != NULL;
        (void)bounded_text_add(to->out, is_plain || !to->for_shell ? text : "?", 1);
    }
}

void preflight_add_item(struct writer *to, const char *text)
{
    if (to->count++ > 0)
        (void)bounded_text_add_c(to->out, to->for_shell ? "," : ", ");
    preflight_add(to, text);
}

void preflight_add_size(struct writer *to, int64_t bytes)
{
    static const char *const units[] = {"kB", "MB", "GB", "TB"};
    double size = (double)bytes / 1000;
    size_t unit = 0;

    for (; size >= 1000 && unit < 3; unit++)
        size /= 1000;
    if (bytes < 0)
        preflight_add(to, "an unknown size");
    else
        (void)bounded_text_printf(to->out, "%.1f %s", size, units[unit]);
}

const struct member *preflight_next_member(const struct writer *to, size_t *at)
{
    while (*at < view_of(to)->list.count)
        if ((to->finding->about >> (*at)++ & 1U) != 0)
            return &view_of(to)->list.members[*at - 1];
    return NULL;
}
