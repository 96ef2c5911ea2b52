#include "usher/admin/maintenance_lock.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "usher/io/etcd_json.h"
#include "usher/util/json_fields.h"

#define LEASE_ID "8463222909679461991" /* "usherdfg" in ASCII */
#define ROLE_PREFIX "etcd-usher-defrag-lock-"

enum { TTL_S = 30, TTL_MS = TTL_S * 1000, FRESH_MS = 20 * 1000, CALL_MS = 5000, BODY_BYTES = 128 };

static void note_leader(struct maintenance_lock *lock, const struct admin_command *admin)
{
    const char *address = usher_address_of(&admin->usher, admin->facts.leader);

    if (address != NULL)
        snprintf(lock->address, sizeof lock->address, "%s", address);
}

/* Returns the response, which the caller releases, or NULL with the error's text in out->message. */
static json_t *call(const struct maintenance_lock *lock, const struct admin_command *admin, const char *path,
                    const char *body, struct etcd_answer *out)
{
    struct usher_error err = {0};
    json_t *response = etcd_json_call(admin->world, lock->address, path, body, deadline_in_ms(CALL_MS), &err);

    if (response == NULL)
        message_copy_line(&err.message, out->message, sizeof out->message);
    return response;
}

static bool change(const struct maintenance_lock *lock, const struct admin_command *admin, const char *path,
                   const char *body, struct etcd_answer *out)
{
    json_t *response = call(lock, admin, path, body, out);
    bool is_done = response != NULL;

    json_decref(response);
    return is_done;
}

static bool is_taken(struct etcd_answer *out)
{
    snprintf(out->message, sizeof out->message,
             "another `defrag` or `replace` holds the lock; an abandoned lock expires in %d s", TTL_S);
    return false;
}

/* Returns the random number in the name of an older agent's lock role, or 0 for any other role. */
static uint64_t lock_role_number(const char *role)
{
    size_t length = strlen(ROLE_PREFIX);
    uint64_t number = 0;

    if (role == NULL || strncmp(role, ROLE_PREFIX, length) != 0)
        return 0;
    return id_from_hex(role + length, &number) ? number : 0;
}

/* A role does not expire, and clocks differ, so it counts until this run has seen it for the whole TTL. */
static bool has_no_role(struct maintenance_lock *lock, const struct admin_command *admin, struct etcd_answer *out)
{
    json_t *response = call(lock, admin, "/v3/auth/role/list", "{}", out);
    const json_t *names = json_object_get(response, "roles");
    int64_t now_ms = world_now_ms(admin->world);
    uint64_t roles = 0;

    if (response == NULL)
        return false;
    for (size_t i = 0; i < json_array_size(names); i++)
        roles ^= lock_role_number(json_string_value(json_array_get(names, i)));
    json_decref(response);
    if (roles != lock->roles) {
        lock->roles = roles;
        lock->roles_since_ms = now_ms;
    }
    return roles == 0 || now_ms - lock->roles_since_ms >= TTL_MS || is_taken(out);
}

/* etcd reports a missing lease as TTL -1, and up to 3.2 as an error. During a CORRUPT alarm it cannot revoke an expired
 * lease, whose TTL becomes negative. */
static bool has_no_lease(const struct maintenance_lock *lock, const struct admin_command *admin,
                         struct etcd_answer *out)
{
    json_t *response = call(lock, admin, "/v3/kv/lease/timetolive", "{\"ID\":\"" LEASE_ID "\"}", out);
    const char *ttl = json_get_text(response, "TTL");
    bool is_free = response == NULL ? strstr(out->message, "lease not found") != NULL
                                    : ttl == NULL || ttl[0] == '-' || ttl[0] == '0' || is_taken(out);

    json_decref(response);
    return is_free;
}

static bool has_no_holder(struct maintenance_lock *lock, const struct admin_command *admin, struct etcd_answer *out)
{
    return has_no_lease(lock, admin, out) && has_no_role(lock, admin, out);
}

bool maintenance_lock_acquire(struct maintenance_lock *lock, struct admin_command *admin)
{
    struct etcd_answer answer = {0};
    char body[BODY_BYTES];

    maintenance_lock_release(lock, admin);
    lock->since_ms = world_now_ms(admin->world);
    snprintf(body, sizeof body, "{\"ID\":\"" LEASE_ID "\",\"TTL\":\"%d\"}", TTL_S);
    lock->has_lease = change(lock, admin, "/v3/lease/grant", body, &answer);
    lock->is_waived =
        strstr(answer.message, "database space exceeded") != NULL || strstr(answer.message, "corrupt cluster") != NULL;
    if (lock->has_lease)
        lock->is_held = has_no_role(lock, admin, &answer);
    else if (lock->is_waived)
        lock->is_held = has_no_holder(lock, admin, &answer);
    else if (strstr(answer.message, "lease already exists") != NULL)
        lock->is_held = is_taken(&answer);
    answer.outcome = lock->is_held ? CALL_OK : CALL_REFUSED;
    if (!lock->is_held)
        maintenance_lock_release(lock, admin);
    return admin_step_succeeded(admin, &answer);
}

bool maintenance_lock_is_fresh(const struct maintenance_lock *lock, const struct admin_command *admin)
{
    return admin->settings->is_dry_run || (lock->is_held && world_now_ms(admin->world) - lock->since_ms < FRESH_MS);
}

bool maintenance_lock_confirm(struct maintenance_lock *lock, struct admin_command *admin)
{
    struct etcd_answer answer = {.outcome = CALL_REFUSED};

    if (!lock->is_waived || has_no_holder(lock, admin, &answer))
        return true;
    lock->is_held = false;
    return admin_step_succeeded(admin, &answer);
}

void maintenance_lock_release(struct maintenance_lock *lock, const struct admin_command *admin)
{
    struct etcd_answer ignored;

    note_leader(lock, admin);
    /* Close to the end of the TTL or after it, the lease may belong to another run. */
    if (lock->has_lease && world_now_ms(admin->world) - lock->since_ms < TTL_MS - CALL_MS)
        (void)change(lock, admin, "/v3/kv/lease/revoke", "{\"ID\":\"" LEASE_ID "\"}", &ignored);
    lock->is_held = lock->has_lease = false;
}
