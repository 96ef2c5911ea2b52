/* The version of this release (docs/releasing.md). */
#pragma once

#define USHER_VERSION "0.4.0"
