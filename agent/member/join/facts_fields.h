/* Maps the members of a struct to the keys of an object in facts.json. One table serves writing and reading. */
#pragma once

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "usher/util/error.h"

enum field_type {
    FIELD_CUSTOM = 0, /* not read; written as null, which keeps the key's position until the caller replaces it */
    FIELD_BOOL,
    FIELD_NUMBER, /* a 64-bit integer */
    FIELD_COUNT,  /* size_t */
    FIELD_ID,     /* struct member_id or cluster_id, in hex; "" = 0 */
    FIELD_TEXT,   /* a char array */
    FIELD_ENUM,
    FIELD_OBJECT,
};

/* A table ends with a row that has no key. Its order is the order of the keys in the file. */
struct field {
    const char *key;
    enum field_type type;
    bool is_optional;     /* the bool at flag_offset says whether the key is present */
    size_t offset, bytes; /* of the member; for a list, of its first element */
    size_t flag_offset;
    const char *list_of; /* what a list holds, for error messages; NULL = not a list */
    size_t count_offset, count_max;
    int64_t missing;            /* FIELD_NUMBER: the value if the key is absent */
    const char *const *names;   /* FIELD_ENUM: indexed by value, NULL-terminated */
    const struct field *fields; /* FIELD_OBJECT */
};

#define AT(type, member) .offset = offsetof(struct type, member), .bytes = sizeof(((struct type *)0)->member)
#define ONLY_IF(type, flag) .is_optional = true, .flag_offset = offsetof(struct type, flag)
#define LIST(type, array, count, of)                                                                                   \
    .offset = offsetof(struct type, array), .bytes = sizeof(((struct type *)0)->array[0]), .list_of = (of),            \
    .count_offset = offsetof(struct type, count),                                                                      \
    .count_max = sizeof(((struct type *)0)->array) / sizeof(((struct type *)0)->array[0])

/* These return new values, or NULL without memory. */
json_t *fields_write(const struct field *fields, const void *source);
json_t *field_write_id(uint64_t id);
json_t *field_write_enum(const char *const *names, unsigned value);

/* Reading continues after an invalid value. `err` describes the first one. */
struct field_reader {
    bool has_failed;
    struct usher_error *err;
};

void field_reject(struct field_reader *reader, const char *key, const char *wanted);
/* `out` must be zeroed. `object` may be NULL, in which case every key is absent. */
void fields_read(struct field_reader *reader, const json_t *object, const struct field *fields, void *out);

/* These check and convert the value of `key`. They return 0 if it is invalid or NULL. */
uint64_t field_read_id(struct field_reader *reader, const char *key, const json_t *value);
unsigned field_read_enum(struct field_reader *reader, const char *key, const json_t *value, const char *const *names);

/* These look `key` up in `object`. They return NULL if it is invalid or absent. */
json_t *field_get_object(struct field_reader *reader, const json_t *object, const char *key);
const json_t *field_get_list(struct field_reader *reader, const json_t *object, const char *key, size_t max,
                             const char *of);
