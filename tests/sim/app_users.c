/* Application users, added to the membership scenario (sim -u). The list in --users-file changes during the faults, and
 * each pod receives a new file at another time. The two StatefulSets have the same label, as if they had one name,
 * unless they lack set records.
 *
 * The user `steady` is in every list, and must never lose its access. The user `manual` is listed too, but an
 * administrator created it, so it must never change. The user `changing` comes and goes. Each site also lists a user
 * of its own, which the other site must never delete. */
#include <stdio.h>
#include <string.h>

#include "restore.h"
#include "stubs/auth_store.h"

enum { CHANGE_PERCENT = 5, DELIVERY_PERCENT = 10, SETTLE_MS = 90 * 1000, QUIET_MS = 70 * 1000, VARIANTS = 3 };
enum { REFILL_MS = 5 * 60 * 1000 }; /* each member reads the set record that often */
enum { OVERLAP_MS = 30 * 1000 };    /* an agent's time limit for one user */

bool sim_has_users;

static struct auth_store store;
static unsigned edition = 1;      /* of the list */
static unsigned delivered[SLOTS]; /* the edition that each pod has; 0 = no file */
static bool steady_had_access, site_user_existed[2];
static const char *const site_users[2] = {"only-west", "only-east"};
static int64_t revoked_at_ms[SLOTS]; /* each agent's last request to revoke a prefix; 0 = none */
static bool has_lost_claims;
static bool changing_is_unfinished; /* it has had no role since it was added */

/* --- The list --- */
static bool lists_changing(void) { return edition % VARIANTS != 0; }

static const char *changing_password(void) { return edition % 2 == 0 ? "even" : "odd"; }

/* Both cover the key /steady/key. */
static const char *steady_prefix(void) { return edition % 2 == 0 ? "/steady/" : "/st"; }

static const char *site_user_of(int slot) { return site_users[pod_set(slot) == &sim_pods.sets[WEST] ? 0 : 1]; }

void app_users_configure(int slot, struct settings *settings)
{
    snprintf(settings->users_file, PATH_BYTES, "%s/slot-%d/users.json", sim_folder, slot);
}

static void deliver(int slot)
{
    const char *path = sim_pods.of[slot].settings.users_file;
    json_t *users = json_pack("{s:{s:s, s:[s]}, s:{s:s, s:[s]}}", "steady", "password", "steady", "readWrite",
                              steady_prefix(), "manual", "password", "listed", "readWrite", "/");
    const char *label = sim_pods.of[slot].settings.join.has_set_record ? "same" : site_user_of(slot);
    json_t *file = json_pack("{s:s, s:o}", "owner", label, "users", users);
    char temporary[PATH_BYTES + 8];

    json_object_set_new(users, site_user_of(slot), json_pack("{s:s}", "password", "site"));
    if (lists_changing())
        json_object_set_new(users, "changing",
                            json_pack("{s:s, s:[s]}", "password", changing_password(), "read", "/changing/"));
    snprintf(temporary, sizeof temporary, "%s.new", path);
    if (json_dump_file(file, temporary, 0) != 0 || rename(temporary, path) != 0)
        rules_broken("cannot write %s", path);
    json_decref(file);
    delivered[slot] = edition;
    sim_trace("pod %d has edition %u of the users", slot, edition);
}

void app_users_tick(void)
{
    commands_tick();
    if (!sim_is_calm && rng_percent(CHANGE_PERCENT))
        edition++;
    for (int slot = 0; slot < SLOTS; slot++)
        if (delivered[slot] != edition && (sim_is_calm || rng_percent(DELIVERY_PERCENT)))
            deliver(slot);
}

void app_users_note_old_record(void) { has_lost_claims = true; }

/* --- etcd --- */
void app_users_init(void)
{
    auth_store_init(&store);
    auth_store_add_user(&store, "manual", "manual", "manual");
}

/* etcd has no compare-and-swap for roles. Two agents with different editions can revoke each other's prefixes, until
 * one of them grants its own again. */
static bool overlaps_other_agent(int slot)
{
    for (int other = 0; other < SLOTS; other++)
        if (other != slot && revoked_at_ms[other] != 0 && sim_now_ms() - revoked_at_ms[other] < OVERLAP_MS)
            return true;
    return false;
}

/* A site without claims, as after the loss of its record, takes the users with its label for its own once it is alone.
 */
static bool may_go_by_label(int slot)
{
    const struct record_users *users = &pod_record_owner(slot)->record.users;

    for (size_t i = 0; i < first_cluster->count; i++)
        if (!first_cluster->members[i].is_learner && pod_set(first_cluster->members[i].slot) != pod_set(slot))
            return false;
    return !users->has_joined && !cluster_id_is_known(users->cluster);
}

static void check_safety(int slot, const char *path)
{
    bool steady_has_access = strcmp(auth_store_password(&store, "steady"), "steady") == 0 &&
                             auth_store_access(&store, "steady", "/steady/key") == KEY_ACCESS_READ_WRITE;

    if (strcmp(path, "/v3/auth/role/revoke") == 0)
        revoked_at_ms[slot] = sim_now_ms();
    if (steady_had_access && !steady_has_access && !overlaps_other_agent(slot))
        rules_broken("%s of slot %d has locked out a user that every list has", path, slot);
    steady_had_access = steady_has_access;
    for (size_t i = 0; i < sizeof site_users / sizeof site_users[0]; i++) {
        bool exists = auth_store_password(&store, site_users[i])[0] != '\0';
        if (site_user_existed[i] && !exists && !may_go_by_label(slot))
            rules_broken("%s of slot %d has deleted the user %s", path, slot, site_users[i]);
        site_user_existed[i] = exists;
    }
    if (strcmp(auth_store_password(&store, "manual"), "manual") != 0 ||
        !auth_store_has_role(&store, "manual", "manual") || auth_store_access(&store, "manual", "/") != KEY_ACCESS_NONE)
        rules_broken("%s of slot %d has changed an administrator's user", path, slot);
}

static void track_creation(const char *path, const char *body)
{
    if (strstr(body, "\"changing\"") == NULL)
        return;
    if (strcmp(path, "/v3/auth/user/add") == 0)
        changing_is_unfinished = true;
    else if (strcmp(path, "/v3/auth/user/grant") == 0 || strcmp(path, "/v3/auth/user/delete") == 0)
        changing_is_unfinished = false;
}

static void time_out(struct deadline deadline, struct plain_response *out)
{
    task_sleep_until(deadline.at_ms);
    bounded_text_done(&out->text);
    auth_store_time_out(out);
}

void app_users_request(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                       struct plain_response *out)
{
    struct caller *caller = self;
    bool is_lost = sim_answer_is_lost();

    sim_may_die(caller);
    task_sleep_until(sim_now_ms() + sim_latency_ms(deadline));
    if (!etcd_has_quorum(sim_slot_of_url(address)) || deadline_is_over(deadline) || (is_lost && rng_percent(50))) {
        time_out(deadline, out);
        return;
    }
    auth_store_request(&store, path, body, out);
    sim_trace("slot %d: %s %s: %ld", caller->slot, path, body, out->status);
    if (out->status == 200)
        track_creation(path, body);
    check_safety(caller->slot, path);
    sim_counts.user_requests++;
    sim_may_die(caller);
    if (is_lost)
        time_out(deadline, out);
}

/* --- After the faults --- */
/* An agent leaves the users of another site alone, so only a cluster that has had one site must match the list. */
static bool has_had_one_site(void) { return first_cluster->voter_slots >> WEST_SLOTS == 0; }

static bool changing_matches_list(void)
{
    const char *password = auth_store_password(&store, "changing");
    enum key_access access = auth_store_access(&store, "changing", "/changing/key");

    if (strcmp(password, lists_changing() ? changing_password() : "") == 0)
        return access == (lists_changing() ? KEY_ACCESS_READ : KEY_ACCESS_NONE);
    /* Known limitation: a user whose claim was lost may be another site's, so the agent only warns of it. */
    if (has_lost_claims && !lists_changing() && !sim_pods.sets[WEST].record.users.is_sole_manager)
        return true;
    /* Known limitation: an interrupted creation leaves a user without a role, which only its password can identify. */
    return changing_is_unfinished;
}

static bool matches_list(void)
{
    enum key_access beside_steady = strcmp(steady_prefix(), "/st") == 0 ? KEY_ACCESS_READ_WRITE : KEY_ACCESS_NONE;

    return changing_matches_list() && auth_store_access(&store, "steady", "/storage") == beside_steady;
}

void app_users_must_converge(void)
{
    unsigned revision;

    if (has_had_one_site() && sim_pods.sets[WEST].record.has_others) /* the record was lost, and lacks some members */
        faults_pass_ms(REFILL_MS);
    faults_pass_ms(SETTLE_MS);
    if (!steady_had_access)
        rules_broken("a listed user has no access after %d s of calm", SETTLE_MS / 1000);
    if (has_had_one_site() && !matches_list())
        rules_broken("etcd's users differ from edition %u of the list after %d s of calm", edition, SETTLE_MS / 1000);
    revision = store.revision;
    faults_pass_ms(QUIET_MS);
    if (store.revision != revision)
        rules_broken("the agents keep changing etcd's users, which invalidates all tokens");
}
