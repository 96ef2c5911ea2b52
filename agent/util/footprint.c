#include "usher/util/footprint.h"

#include <link.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

/* calloc() writes zeros over a block of the heap, but not over a mapping. The threshold is above libcurl's buffers of
 * 64 KiB, so that a request needs no mapping. */
enum { MMAP_THRESHOLD_BYTES = 72 * 1024 };
/* The padding at the top of the heap stays resident once a large response has used it. The default is 128 KiB. */
enum { HEAP_PADDING_BYTES = 16 * 1024 };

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

/* A segment that is neither writable nor executable equals its file. Code may hold a debugger's breakpoints. Only whole
 * pages are released, because a segment may share its first and last page with another. */
static int release_segments(struct dl_phdr_info *object, size_t object_bytes, void *unused)
{
    const uintptr_t page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE);

    (void)object_bytes, (void)unused;
    for (size_t i = object->dlpi_phnum; i-- > 0;) { /* backwards, since the first segment holds this table */
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        uintptr_t start = object->dlpi_addr + segment->p_vaddr;
        uintptr_t first = (start + page_bytes - 1) / page_bytes * page_bytes;
        uintptr_t end = (start + segment->p_filesz) / page_bytes * page_bytes;
        if (segment->p_type == PT_LOAD && segment->p_flags == PF_R && first < end)
            (void)madvise((void *)first, end - first, MADV_DONTNEED);
    }
    return 0;
}

void footprint_release_startup_pages(void) { (void)dl_iterate_phdr(release_segments, NULL); }
