/* Keeps the resident memory of a long-running process small. These functions affect the whole process, and cannot fail.
 * Those for the heap do nothing without glibc. */
#pragma once

/* Call it before the large structs are allocated. They have room for the largest cluster, and only the pages in use
 * then become resident. */
void footprint_tune_heap(void);
/* Returns the heap's free pages to the kernel. */
void footprint_trim_heap(void);
/* Gives threads a small stack by default. libcurl starts one for each lookup, and the usual 8 MiB would count towards a
 * job's memory limit. */
void footprint_shrink_thread_stacks(void);
