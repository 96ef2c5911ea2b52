/* Initializes libcurl, with a workaround for a race in its resolver. */
#pragma once

#include <stdbool.h>

#include "usher/compiler.h"

/* Each thread calls this before it creates an easy handle, any number of times. False: libcurl is unusable. */
USHER_MUST_CHECK bool curl_setup(void);
