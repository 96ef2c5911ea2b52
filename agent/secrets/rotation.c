#include "rotation.h"

#include <stdlib.h>
#include <string.h>

#include "client_secrets.h"
#include "member_pods.h"
#include "rotation_steps.h"
#include "secrets/rules/rotation_decision.h"
#include "usher/util/json_fields.h"

#define NOTE_SUFFIX ".outdated-pods"

enum { NOTE_BYTES = (MEMBERS_MAX + 1) * UID_BYTES };

static const char *manual_steps(const struct secrets_settings *secrets)
{
    return secrets->rotate == ROTATION_PASSWORD ? "docs/security.md, \"Change root's password by hand\""
                                                : "docs/rotate-certificates.md, \"Rotate the CA by hand\"";
}

static const struct {
    const char *phase, *change;
} steps[] = {
    [ROTATION_NONE] = {"", ""},
    [ROTATION_CA_TRUST] = {"trust", "has a new CA beside the old one"},
    [ROTATION_CA_SIGN] = {"sign", "signs with the new CA"},
    [ROTATION_CA_FINISH] = {"finish", "no longer has the old CA"},
    [ROTATION_PASSWORD] = {"", "has a new password beside the old one"},
};

struct rotation {
    struct kube_client *client;
    const struct settings *settings;
    struct kube_data secret, inventory;
    struct member_pods pods;
    /* An entry of the inventory: a version of the Secret, and the UIDs of the pods that may have an earlier one. */
    char note_key[NAME_BYTES + sizeof NOTE_SUFFIX], note[NOTE_BYTES];
};

static bool observe_pods(struct rotation *rotation, struct usher_error *err)
{
    kube_data_done(&rotation->inventory);
    if (!kube_data_read(rotation->client, KUBE_CONFIG_MAP, rotation->settings->secrets.inventory, &rotation->inventory,
                        err))
        return false;
    kube_data_get(&rotation->inventory, rotation->note_key, rotation->note, sizeof rotation->note);
    return member_pods_read(rotation->client, rotation->settings, &rotation->pods, err);
}

static bool is_note_current(const struct rotation *rotation)
{
    const char *version = kube_data_version(&rotation->secret);
    size_t length = strcspn(rotation->note, " ");

    return length > 0 && length == strlen(version) && strncmp(rotation->note, version, length) == 0;
}

static bool is_outdated(const struct rotation *rotation, const struct member_pod *pod)
{
    return !is_note_current(rotation) || strstr(rotation->note, pod->uid) != NULL;
}

static int count_outdated(const struct rotation *rotation)
{
    int count = 0;

    for (size_t i = 0; i < rotation->pods.count; i++)
        count += is_outdated(rotation, &rotation->pods.of[i]);
    return count;
}

/* Call it after all Secrets are written: a pod that does not exist yet then starts with them. */
static bool note_outdated_pods(struct rotation *rotation, struct usher_error *err)
{
    if (!observe_pods(rotation, err))
        return false;
    if (is_note_current(rotation))
        return true;
    snprintf(rotation->note, UID_BYTES, "%s", kube_data_version(&rotation->secret));
    for (size_t i = 0; i < rotation->pods.count; i++)
        text_append(rotation->note, sizeof rotation->note, " ", "%s", rotation->pods.of[i].uid);
    return kube_data_put(&rotation->inventory, rotation->note_key, rotation->note, err) &&
           kube_data_write(rotation->client, &rotation->inventory, err);
}

static struct rotation_facts facts_of(const struct rotation *rotation)
{
    struct rotation_facts facts = {.wanted = rotation->settings->secrets.rotate,
                                   .last = rotation_step_in(&rotation->secret),
                                   .are_pods_current = count_outdated(rotation) == 0,
                                   .are_pods_ready = rotation->pods.are_ready,
                                   .has_all_members = rotation->pods.has_all_members,
                                   .are_certificates_generated = rotation->pods.are_certificates_generated};

    if (facts.last == ROTATION_NONE && facts.wanted != ROTATION_PASSWORD && rotation->note[0] != '\0')
        facts.last = ROTATION_CA_FINISH;
    return facts;
}

static bool refuse(const struct rotation *rotation, const struct rotation_facts *facts, enum rotation_action action,
                   struct usher_error *err)
{
    const char *set = rotation->settings->secrets.stateful_set;

    if (action == ROTATION_REFUSE_ORDER) {
        usher_error_set(err, "`%s` is not the next phase of the rotation", steps[facts->wanted].phase);
        usher_error_next(err, "run `kubectl usher rotate-ca %s`", steps[rotation_next_ca_step(facts->last)].phase);
    } else if (action == ROTATION_REFUSE_OWN_CERTIFICATES) {
        usher_error_set(err, "the pods of %s also have certificates of your own, which may depend on the old CA", set);
        usher_error_next(err, "follow %s", manual_steps(&rotation->settings->secrets));
    } else if (action == ROTATION_REFUSE_OUTDATED_PODS) {
        usher_error_set(err, "%d of the pods of %s may still run with the certificates from before the last phase",
                        count_outdated(rotation), set);
        usher_error_next(err, "run `kubectl usher rotate-ca %s` again, which restarts them", steps[facts->last].phase);
    } else if (action == ROTATION_REFUSE_UNREADY_PODS) {
        usher_error_set(err, "a pod of %s is missing, unready or leaving, and this step restarts all of them", set);
        usher_error_next(err, "wait until `kubectl usher status` shows a healthy cluster, and try again");
    } else {
        usher_error_set(err, "the cluster may have members outside %s, which this step would lock out", set);
        usher_error_next(err, "finish the migration or the scaling first. With several sites, follow %s",
                         manual_steps(&rotation->settings->secrets));
    }
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool change_secret(struct rotation *rotation, struct usher_error *err)
{
    const struct rotation_facts facts = facts_of(rotation);
    enum rotation_action action = rotation_decide(&facts);

    if (action == ROTATION_RESUME)
        return true;
    if (action != ROTATION_START)
        return refuse(rotation, &facts, action, err);
    if (!rotation_step_apply(&rotation->secret, facts.wanted, err) ||
        !kube_data_write(rotation->client, &rotation->secret, err))
        return false;
    log_info("the Secret %s %s", rotation->secret.name, steps[facts.wanted].change);
    return true;
}

static bool print_result(const struct rotation *rotation, struct usher_error *err)
{
    json_t *result = json_pack("{sb ss ss si}", "ok", true, "secret", rotation->secret.name, "version",
                               kube_data_version(&rotation->secret), "outdated_pods", count_outdated(rotation));

    return json_print_line(stdout, result) || usher_error_set(err, "cannot print the result");
}

static bool read_secret(struct rotation *rotation, struct usher_error *err)
{
    const struct secrets_settings *secrets = &rotation->settings->secrets;
    bool is_password = secrets->rotate == ROTATION_PASSWORD;
    const char *name = is_password ? secrets->password_secret : secrets->ca_secret;

    if (name[0] == '\0') {
        usher_error_set(err, "this release does not generate its %s", is_password ? "password" : "CA");
        usher_error_next(
            err, "if it is the target of a migration, finish the migration and then detach it. Otherwise follow %s",
            manual_steps(secrets));
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    snprintf(rotation->note_key, sizeof rotation->note_key, "%s" NOTE_SUFFIX, name);
    if (!kube_data_read(rotation->client, KUBE_SECRET, name, &rotation->secret, err))
        return false;
    return rotation->secret.exists || usher_error_set(err, "the Secret %s was deleted just now", name);
}

bool rotation_run(struct kube_client *client, const struct settings *settings, struct usher_error *err)
{
    struct rotation *rotation = calloc(1, sizeof *rotation);
    bool is_done;

    if (rotation == NULL)
        return usher_error_set(err, "out of memory");
    rotation->client = client;
    rotation->settings = settings;
    is_done = read_secret(rotation, err) && observe_pods(rotation, err) && change_secret(rotation, err) &&
              generated_secrets_ensure(client, &settings->secrets, err) &&
              client_secrets_ensure(client, &settings->secrets, err) && note_outdated_pods(rotation, err) &&
              print_result(rotation, err);
    kube_data_done(&rotation->secret);
    kube_data_done(&rotation->inventory);
    free(rotation);
    return is_done;
}
