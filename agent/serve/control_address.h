/* The address of the control socket in a plan directory, shared by the server and the client. */
#ifndef USHER_SERVE_CONTROL_ADDRESS_H
#define USHER_SERVE_CONTROL_ADDRESS_H

#include <sys/un.h>

#include "usher/util/error.h"

/* Returns false if the path exceeds the limit for a UNIX socket (107 bytes). */
USHER_MUST_CHECK bool control_address_of(const char *plan_dir, struct sockaddr_un *out_address,
                                         struct usher_error *err);

#endif
