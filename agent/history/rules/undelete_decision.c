#include "undelete_decision.h"

/* bbolt fills a page to 90%, and puts at least two records on a leaf. A record also holds revisions and a lease. */
enum { PAGE_BYTES = 4096, PAGE_FILLED_BYTES = 3670, RECORD_OVERHEAD_BYTES = 64 };
/* etcd loads all values of a page before it responds, so the count also bounds its memory. */
enum { WINDOW_KEYS = 512, WINDOW_BYTES = 1024 * 1024 };

enum undelete_verdict undelete_decide(const struct undelete_facts *facts)
{
    if (facts->exists == TRI_UNKNOWN)
        return UNDELETE_UNKNOWN;
    if (facts->exists == TRI_YES && facts->is_identical)
        return UNDELETE_IDENTICAL;
    if (facts->is_agent_key)
        return UNDELETE_AGENT_KEY;
    if (facts->is_planned && facts->revision != facts->planned_revision)
        return UNDELETE_CHANGED;
    if (facts->exists == TRI_YES && !facts->overwrites)
        return UNDELETE_EXISTS;
    if (facts->is_lease_live != TRI_YES)
        return facts->is_lease_live == TRI_NO ? UNDELETE_LEASE_EXPIRED : UNDELETE_UNKNOWN;
    return facts->exists == TRI_YES ? UNDELETE_OVERWRITE : UNDELETE_CREATE;
}

bool undelete_is_write(enum undelete_verdict verdict)
{
    return verdict == UNDELETE_CREATE || verdict == UNDELETE_OVERWRITE;
}

uint64_t undelete_database_bytes(uint64_t bytes)
{
    uint64_t record = bytes + RECORD_OVERHEAD_BYTES;

    return 2 * record <= PAGE_FILLED_BYTES ? PAGE_BYTES / (PAGE_FILLED_BYTES / record)
                                           : (2 * record / PAGE_BYTES + 1) * PAGE_BYTES / 2;
}

/* Free pages are reused. The tenth is for branch pages, and for the pages that each commit copies. */
enum tri undelete_fits(const struct endpoint_view *member, int64_t quota_bytes, uint64_t more_bytes)
{
    int64_t used_bytes = member->db_in_use_bytes > 0 ? member->db_in_use_bytes : member->db_size_bytes;

    if (member->no_space.count > 0)
        return TRI_NO;
    if (used_bytes <= 0 || quota_bytes <= 0)
        return TRI_UNKNOWN;
    return member->db_size_bytes < quota_bytes &&
                   (uint64_t)used_bytes + more_bytes + more_bytes / 10 < (uint64_t)quota_bytes
               ? TRI_YES
               : TRI_NO;
}

struct undelete_window undelete_next_window(struct undelete_window last, const struct undelete_page *page,
                                            size_t prefix_bytes)
{
    size_t depth = last.depth, limit = last.limit < WINDOW_KEYS / 2 ? 2 * last.limit : WINDOW_KEYS;

    if (page->has_more && page->count > 1)
        depth = page->shared_bytes;
    else if (!page->has_more && page->count == 0 && depth >= 8) /* it may be the end of a long common prefix */
        depth -= depth / 8;
    else if (!page->has_more && page->count <= last.limit / 4 && depth > 0)
        depth--;
    if (page->bytes > 0 && page->count * WINDOW_BYTES / page->bytes < limit)
        limit = page->count * WINDOW_BYTES / page->bytes;
    return (struct undelete_window){depth > prefix_bytes ? depth : prefix_bytes, limit > 0 ? limit : 1};
}
