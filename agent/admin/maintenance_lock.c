#include "usher/admin/maintenance_lock.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "usher/io/etcd_json.h"
#include "usher/util/json_fields.h"

#define LEASE_ID "8463222909679461991" /* "usherdfg" in ASCII */
#define ROLE_PREFIX "etcd-usher-defrag-lock-"

/* FRESH_MS leaves time to log in again: adding the role invalidates JWT tokens, and logins are seconds apart. */
enum { TTL_S = 30, TTL_MS = TTL_S * 1000, FRESH_MS = 20 * 1000, CALL_MS = 5000, BACK_OFF_MS = 300, BODY_BYTES = 128 };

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

static void delete_role(const struct maintenance_lock *lock, const struct admin_command *admin, const char *role)
{
    struct etcd_answer ignored;
    char body[BODY_BYTES];

    snprintf(body, sizeof body, "{\"role\":\"%s\"}", role);
    (void)change(lock, admin, "/v3/auth/role/delete", body, &ignored);
}

/* A role does not expire, and clocks differ, so the run that has waited for it for the whole TTL deletes it. */
static void expire_role(struct maintenance_lock *lock, const struct admin_command *admin, const char *role)
{
    if (strcmp(role, lock->other_role) != 0) {
        snprintf(lock->other_role, sizeof lock->other_role, "%s", role);
        lock->other_since_ms = world_now_ms(admin->world);
    } else if (world_now_ms(admin->world) - lock->other_since_ms >= TTL_MS) {
        delete_role(lock, admin, role);
    }
}

static bool is_lock_role(const char *role)
{
    size_t length = strlen(ROLE_PREFIX);

    return role != NULL && strlen(role) == length + 16 && strncmp(role, ROLE_PREFIX, length) == 0 &&
           strspn(role + length, "0123456789abcdef") == 16;
}

static bool has_no_other_role(struct maintenance_lock *lock, const struct admin_command *admin, struct etcd_answer *out)
{
    json_t *response = call(lock, admin, "/v3/auth/role/list", "{}", out);
    const json_t *roles = json_object_get(response, "roles");
    bool is_free = response != NULL;

    for (size_t i = 0; i < json_array_size(roles) && is_free; i++) {
        const char *role = json_string_value(json_array_get(roles, i));
        if (is_lock_role(role) && strcmp(role, lock->role) != 0) {
            expire_role(lock, admin, role);
            is_free = is_taken(out);
        }
    }
    json_decref(response);
    return is_free;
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

static bool acquire_role(struct maintenance_lock *lock, const struct admin_command *admin, struct etcd_answer *out)
{
    const struct world *world = admin->world;
    char body[BODY_BYTES];

    if (!has_no_other_role(lock, admin, out) || !has_no_lease(lock, admin, out))
        return false;
    snprintf(lock->role, sizeof lock->role, ROLE_PREFIX "%016" PRIx64, world->clock.random(world->self));
    snprintf(body, sizeof body, "{\"name\":\"%s\"}", lock->role);
    if (change(lock, admin, "/v3/auth/role/add", body, out) && has_no_other_role(lock, admin, out) &&
        has_no_lease(lock, admin, out))
        return true;
    maintenance_lock_release(lock, admin);
    /* Both runs may have yielded. */
    (void)world->clock.wait(world->self, deadline_in_ms((int64_t)(world->clock.random(world->self) % BACK_OFF_MS)));
    return false;
}

bool maintenance_lock_acquire(struct maintenance_lock *lock, struct admin_command *admin)
{
    struct etcd_answer answer = {0};
    char body[BODY_BYTES];

    maintenance_lock_release(lock, admin);
    lock->since_ms = world_now_ms(admin->world);
    snprintf(body, sizeof body, "{\"ID\":\"" LEASE_ID "\",\"TTL\":\"%d\"}", TTL_S);
    lock->has_lease = change(lock, admin, "/v3/lease/grant", body, &answer);
    if (lock->has_lease)
        lock->is_held = has_no_other_role(lock, admin, &answer);
    else if (strstr(answer.message, "database space exceeded") != NULL ||
             strstr(answer.message, "corrupt cluster") != NULL)
        lock->is_held = acquire_role(lock, admin, &answer);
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

void maintenance_lock_release(struct maintenance_lock *lock, const struct admin_command *admin)
{
    struct etcd_answer ignored;

    note_leader(lock, admin);
    /* Close to the end of the TTL or after it, the lease may belong to another run. */
    if (lock->has_lease && world_now_ms(admin->world) - lock->since_ms < TTL_MS - CALL_MS)
        (void)change(lock, admin, "/v3/kv/lease/revoke", "{\"ID\":\"" LEASE_ID "\"}", &ignored);
    if (lock->role[0] != '\0')
        delete_role(lock, admin, lock->role);
    lock->is_held = lock->has_lease = false;
    lock->role[0] = '\0';
}
