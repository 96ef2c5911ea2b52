/* Reads elements from S3's XML responses. Those needed have no attributes, and never contain one of the same name. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Copies the text of the first element `name`. Entities are decoded, control characters become spaces, and the text is
 * truncated to fit. Returns false if there is no such element. */
bool s3_element(const char *xml, const char *name, char *out, size_t out_bytes);

/* Copies the content of the next element `name` unchanged, so that its children can be searched without running into
 * the following element, and moves *at behind it. Returns false if there is no such element. */
bool s3_next_element(const char **at, const char *name, char *out, size_t out_bytes);
