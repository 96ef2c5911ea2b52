/* Text that others sent (etcd, a proxy, a kernel's path) as JSON. */
#ifndef USHER_UTIL_FOREIGN_TEXT_H
#define USHER_UTIL_FOREIGN_TEXT_H

#include <jansson.h>

/* As it is when it is UTF-8; else each byte outside ASCII becomes '?', so that it costs neither the line nor the
 * document that it stands in. NULL without memory. The caller owns the value. */
json_t *foreign_text(const char *text);

#endif
