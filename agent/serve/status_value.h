/* Accessors for the status document, private to the files that display it. A missing, null or mistyped value is
 * unknown. */
#ifndef USHER_SERVE_STATUS_VALUE_H
#define USHER_SERVE_STATUS_VALUE_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

static inline const char *value_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static inline bool value_is_true(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

static inline bool value_is_voter(const json_t *member) { return strcmp(value_text(member, "role"), "learner") != 0; }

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
    return json_is_number(value) ? json_number_value(value) : -1;
}

#endif
