/* Keeps the resident memory of a long-running process small. These functions affect the whole process, and cannot fail.
 * Those for the heap do nothing without glibc. */
#pragma once

/* Call it before the large structs are allocated. They have room for the largest cluster, and only the pages in use
 * then become resident. */
void footprint_tune_heap(void);
/* Returns the heap's free pages to the kernel. */
void footprint_trim_heap(void);
/* Unmaps the read-only data of the program and its libraries. Most of it, such as symbols and relocations, is read only
 * at startup. The pages stay in the page cache until the kernel reclaims them, and an access maps them again. */
void footprint_release_startup_pages(void);
