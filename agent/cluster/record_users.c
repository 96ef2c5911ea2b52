/* Each claim is stored as a mark, the name and a slash: "+shop/-audit/". */
#include "usher/cluster/record_users.h"

#include <string.h>

enum { MARK_HELD = '+', MARK_FORMER = '-', FRAME_BYTES = 2 };

static size_t entry_bytes(const char *entry) { return strcspn(entry, "/") + 1; }

/* Returns the offset of the name's entry, or that of the end of the text. */
static size_t find(const struct record_users *users, const char *name)
{
    size_t at = 0, length = strlen(name);

    while (users->claims[at] != '\0' && (entry_bytes(&users->claims[at]) != length + FRAME_BYTES ||
                                         memcmp(&users->claims[at + 1], name, length) != 0))
        at += entry_bytes(&users->claims[at]);
    return at;
}

static enum user_claim claim_at(const struct record_users *users, size_t at)
{
    if (users->claims[at] == '\0')
        return CLAIM_UNKNOWN;
    return users->claims[at] == MARK_HELD ? CLAIM_HELD : CLAIM_FORMER;
}

enum user_claim record_users_claim(const struct record_users *users, const char *name)
{
    return claim_at(users, find(users, name));
}

enum user_claim record_users_next(const struct record_users *users, size_t *at, char out_name[NAME_BYTES])
{
    enum user_claim claim = claim_at(users, *at);
    const char *entry = &users->claims[*at];

    if (claim == CLAIM_UNKNOWN)
        return claim;
    memcpy(out_name, entry + 1, entry_bytes(entry) - FRAME_BYTES);
    out_name[entry_bytes(entry) - FRAME_BYTES] = '\0';
    *at += entry_bytes(entry);
    return claim;
}

static bool make_space(struct record_users *users, size_t bytes)
{
    char *entry = users->claims;

    while (strlen(users->claims) + bytes >= sizeof users->claims) {
        if (entry[0] == '\0')
            return false;
        if (entry[0] == MARK_FORMER)
            memmove(entry, entry + entry_bytes(entry), strlen(entry) - entry_bytes(entry) + 1);
        else
            entry += entry_bytes(entry);
    }
    return true;
}

bool record_users_set(struct record_users *users, const char *name, enum user_claim claim)
{
    size_t length = strlen(name), at = find(users, name);

    if (users->claims[at] == '\0') {
        if (length >= NAME_BYTES || strchr(name, '/') != NULL || !make_space(users, length + FRAME_BYTES))
            return false;
        at = strlen(users->claims);
        memcpy(&users->claims[at + 1], name, length + 1);
        memcpy(&users->claims[at + 1 + length], "/", sizeof "/");
    }
    users->claims[at] = claim == CLAIM_HELD ? MARK_HELD : MARK_FORMER;
    return true;
}

void record_users_release(struct record_users *users)
{
    for (char *entry = users->claims; entry[0] != '\0'; entry += entry_bytes(entry))
        entry[0] = MARK_FORMER;
    users->is_sole_manager = false;
}
