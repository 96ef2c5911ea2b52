/* Compiler attributes. Each header that uses one includes this file. */
#pragma once

/* The caller must check the result: an ignored failure can lose data. */
#define USHER_MUST_CHECK __attribute__((warn_unused_result))

/* Marks a printf-like function. The arguments are the positions of the format and of the first value. */
#define USHER_PRINTF(format_at, values_at) __attribute__((format(printf, format_at, values_at)))

/* Calls `function` when the variable goes out of scope. Each type that owns resources provides its own
 * `x_cleanup(struct x **)` or `x_done(struct x *)` for this purpose. */
#define USHER_CLEANUP(function) __attribute__((cleanup(function)))
