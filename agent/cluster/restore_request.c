#include "usher/cluster/restore_request.h"

#include <string.h>

static size_t index_of(const struct restore_request *request, const char *slot)
{
    size_t at = 0;

    while (at < request->member_count && strcmp(request->members[at].slot, slot) != 0)
        at++;
    return at;
}

const struct restore_member *restore_request_find(const struct restore_request *request, const char *slot)
{
    size_t at = index_of(request, slot);

    return at < request->member_count ? &request->members[at] : NULL;
}

struct restore_member *restore_request_add(struct restore_request *request, const char *slot)
{
    size_t at = index_of(request, slot), length = strnlen(slot, NAME_BYTES);

    if (at < request->member_count)
        return &request->members[at];
    if (at == MEMBERS_MAX || length == 0 || length == NAME_BYTES)
        return NULL;
    request->members[at] = (struct restore_member){0};
    memcpy(request->members[at].slot, slot, length + 1);
    request->member_count++;
    return &request->members[at];
}

uint64_t restore_request_highest_stopped(const struct restore_request *request)
{
    uint64_t highest = 0;

    for (size_t i = 0; i < request->member_count; i++)
        if (request->members[i].revision > highest)
            highest = request->members[i].revision;
    return highest;
}

bool restore_request_joins(const struct restore_request *request)
{
    return request->id[0] != '\0' && request->slot[0] == '\0';
}

/* etcd commits its database every 100 ms, so the archive has the last writes by then; a slower one has them in its WAL.
 * Without consent to discard newer data, the revision in the database decides, and only a clean exit makes it certain.
 */
bool restore_request_kills(const struct restore_request *request, int64_t closed_for_ms)
{
    enum { COMMITTED_AFTER_MS = 400 }; /* four times etcd's default --backend-batch-interval */

    return request->state == REQUEST_PENDING && request->accepts_newer_data && closed_for_ms >= COMMITTED_AFTER_MS;
}
