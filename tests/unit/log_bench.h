/* Captures and checks log output. */
#pragma once

#include <jansson.h>

#include "usher/util/log.h"

/* Returns the line as it is written to standard error, with its newline. The caller frees it. */
char *log_bench_line(enum log_format format, const char *reason, const char *text);
/* Fails the test unless the text begins with one short sentence, and its JSON line has each of its parts as a field. */
void log_bench_assert_parts(const char *text);

/* The log is captured between log_bench_begin() and log_bench_end(). log_bench_count() returns how often `words` occurs
 * in it so far. */
void log_bench_begin(void);
unsigned log_bench_count(const char *words);
void log_bench_end(void);
