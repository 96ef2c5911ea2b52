/* Reads and checks --users-file (docs/applications.md, Without the chart). */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "usher/util/error.h"

struct users_file {
    json_t *root;              /* owned; the other fields point into it */
    const char *label;         /* the file's `owner`, for the names of new roles */
    json_t *users;             /* name -> {"password", "read", "readWrite"} */
    int64_t generation;        /* rises with each change of the file; 0 = it has none */
    const char *ignored_field; /* the last unknown one; NULL = none */
};

/* Refuses the whole file if a field has the wrong type, or is unknown and may be meant to grant access. The error
 * quotes no value, which might be a password. After success, the caller releases `out->root`. */
USHER_MUST_CHECK bool users_file_read(const char *path, struct users_file *out, struct usher_error *err);

/* Returns the user's first prefix that ends with an asterisk, which etcd takes literally; NULL if there is none. */
const char *users_file_find_wildcard(const struct users_file *file, const char *name);
