/* Reads the set record. This is the only place that does, so every decision sees a record whose owner was checked. */
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/record_owner.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/rules/member_owner.h"
#include "usher/volume/wal_header.h"

/* By name: a backup tool restores the pods without their owner references. */
static void read_our_set(const struct usher *usher, struct deadline by, struct stateful_set_facts *out,
                         struct usher_error *err)
{
    const struct stateful_set_facts named = stateful_set_named(usher->settings->join.slot_name);

    if (named.name[0] == '\0')
        out->answer = API_NOT_FOUND;
    else
        usher->world->kube.read_set(usher->world->self, named.name, deadline_earlier(by, deadline_in_ms(API_READ_MS)),
                                    out, err);
}

static bool volume_may_be_from_elsewhere(const struct settings *settings)
{
    struct state_file *state = calloc(1, sizeof *state);
    struct usher_error unused = {0};
    bool may_be = state == NULL;

    if (state != NULL && state_file_read(settings->data_dir, state, &unused) == STATE_FILE_READ)
        may_be = state->pod_namespace[0] != '\0' && strcmp(state->pod_namespace, settings->pod_namespace) != 0;
    free(state);
    return may_be;
}

static void read_our_data(const struct settings *settings, struct owner_evidence *out)
{
    struct usher_error unused = {0};
    struct wal_facts wal = {0};

    if (settings->data_dir[0] == '\0') /* an admin command without that setting */
        return;
    wal_header_read(settings->data_dir, settings->wal_dir, &wal, &unused);
    if (wal.state != WAL_IDS || volume_may_be_from_elsewhere(settings))
        return;
    out->data = wal.cluster;
    out->etcd_runs = wal_etcd_holds_lock(settings->data_dir) == TRI_YES;
}

static bool read_and_judge(struct usher *usher, const struct record_ownership *before, struct usher_error *err)
{
    struct set_record *record = &usher->record;
    struct owner_evidence evidence = {0};
    /* For both reads, because no status may be published while the record is read but not judged. */
    struct deadline by = usher_deadline(usher, RECORD_READ_MS + API_READ_MS);

    if (!usher->record_store.read(usher->record_store.self, deadline_earlier(by, deadline_in_ms(RECORD_READ_MS)),
                                  record, err))
        return false;
    if (record_owner_needs_evidence(record, before)) {
        read_our_set(usher, by, &evidence.set, err);
        if (evidence.set.answer == API_UNKNOWN && !evidence.set.is_forbidden)
            return usher_error_wrap(err, "cannot check whether the set record belongs to this StatefulSet");
        *err = (struct usher_error){0};
        read_our_data(usher->settings, &evidence);
    }
    record_owner_judge(record, before, &evidence);
    if (record_is_withheld(record)) {
        usher_error_set(err, "%s", reason_sentence(record_owner_reason(record)));
        err->exit = USHER_EXIT_REFUSED;
    }
    return true;
}

void observe_record(struct usher *usher)
{
    const struct record_ownership before = usher->record.ownership;

    if (usher->record_store.read == NULL) {
        usher->record = (struct set_record){.state = RECORD_NOT_CONFIGURED};
        return;
    }
    usher->observed.record_problem.text[0] = '\0';
    usher->observed.record_read_at_ms = world_now_ms(usher->world);
    if (!read_and_judge(usher, &before, &usher->observed.record_problem)) {
        /* A refusal outlasts a failed read. A presumption does not, or it would hold up the tasks of an etcd that has
         * started on it. */
        usher->record = (struct set_record){.state = RECORD_UNREADABLE, .ownership = before};
        if (before.verdict == OWNERSHIP_PRESUMED)
            usher->record.ownership.verdict = OWNERSHIP_UNKNOWN;
    }
    if (usher->record.state != RECORD_UNREADABLE)
        usher->observed.record_unread_since_ms = -1;
    else if (usher->observed.record_unread_since_ms < 0)
        usher->observed.record_unread_since_ms = usher->observed.record_read_at_ms;
}

bool observe_record_again(struct usher *usher, struct cluster_id kept)
{
    bool named_kept = cluster_id_equals(usher->record.cluster, kept), is_read;

    usher->edited = usher->record;
    observe_record(usher);
    is_read = usher->record.state != RECORD_UNREADABLE;
    if (!record_is_withheld(&usher->record) &&
        (!is_read || (named_kept && !cluster_id_equals(usher->record.cluster, kept))))
        usher->record = usher->edited;
    return is_read;
}

void observe_discard_record(struct usher *usher)
{
    const struct record_ownership ownership = usher->record.ownership;

    usher->record = (struct set_record){.ownership = ownership};
    usher->observed.record_problem.text[0] = '\0';
}

void observe_expire_record(struct usher *usher) { usher->observed.record_read_at_ms = -1; }

bool observe_set_uid(struct usher *usher, bool *out_is_new)
{
    struct record_ownership *ownership = &usher->record.ownership;
    struct stateful_set_facts set = {0};

    read_our_set(usher, deadline_never(), &set, NULL);
    *out_is_new = set.answer == API_FOUND && strcmp(set.uid, ownership->set_uid) != 0;
    if (*out_is_new)
        memcpy(ownership->set_uid, set.uid, sizeof ownership->set_uid);
    return set.answer != API_UNKNOWN || set.is_forbidden;
}
