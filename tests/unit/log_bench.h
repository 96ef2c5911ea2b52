/* What becomes of a text for people in the log. */
#pragma once

#include <jansson.h>

#include "usher/util/log.h"

/* The line as it is written to standard error, with its newline. The caller frees it. */
char *log_bench_line(enum log_format format, const char *reason, const char *text);
/* Fails the test unless the text begins with one short sentence, and its JSON line has each of its parts as a field. */
void log_bench_assert_parts(const char *text);

/* From begin to end of a test its log is kept: how often does this stand there by now? */
void log_bench_begin(void);
unsigned log_bench_count(const char *words);
void log_bench_end(void);
