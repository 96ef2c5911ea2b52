#include "usher/util/footprint.h"

#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#include <pthread.h>
#endif

/* calloc() writes zeros over a block of the heap, but not over a mapping. The threshold is above libcurl's buffers of
 * 64 KiB, so that a request needs no mapping. */
enum { MMAP_THRESHOLD_BYTES = 72 * 1024 };
/* The padding at the top of the heap stays resident once a large response has used it. The default is 128 KiB. */
enum { HEAP_PADDING_BYTES = 16 * 1024 };

enum { THREAD_STACK_BYTES = 512 * 1024 };

void footprint_tune_heap(void)
{
#ifdef __GLIBC__
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
    (void)mallopt(M_TOP_PAD, HEAP_PADDING_BYTES);
#endif
    footprint_trim_heap(); /* the libraries' constructors have left the default padding */
}

void footprint_trim_heap(void)
{
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
}

void footprint_shrink_thread_stacks(void)
{
    pthread_attr_t attributes;

    if (pthread_attr_init(&attributes) != 0)
        return;
    if (pthread_attr_setstacksize(&attributes, THREAD_STACK_BYTES) == 0)
        (void)pthread_setattr_default_np(&attributes);
    (void)pthread_attr_destroy(&attributes);
}
