/* `etcd-usher ship`: the job that writes a continuous backup. It watches the local etcd, and uploads a segment in each
 * interval that has changes. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/store/objects.h"
#include "segment.h"
#include "shipper_report.h"
#include "usher/admin/admin.h"
#include "usher/backup/entry_points.h"
#include "usher/backup/rules/shipping_decision.h"
#include "usher/client/etcd/etcd_watch.h"
#include "usher/util/json_fields.h"

enum {
    FIRST_SEGMENT_MS = 1000, /* after a handover, the backup is behind already */
    LEASE_CALL_MS = 10 * 1000,
    RETRY_MAX_MS = 30 * 1000,
    KNOWN_LEASES = 16 * 1024,
};

struct known_lease {
    int64_t id;
    int64_t ttl_s;    /* 0 = it had ended, so etcd no longer knew its TTL */
    uint64_t segment; /* the last one to which it was added */
};

struct shipper {
    const struct admin_command *admin;
    struct cluster_id cluster;
    struct store *store;
    struct segment_writer *writer;
    uint64_t shipped, received; /* the last revision that is uploaded, and the last that is complete */
    bool is_within_revision;
    uint64_t segment; /* counts from 1 */
    struct deadline close_by, exit_by;
    int64_t interval_ms;
    struct segment_file closed; /* bytes 0 = none waits for its upload */
    bool has_failed;
    struct usher_error failure;
    struct shipper_report report;
    struct etcd_client watcher, lease_reader; /* a watch's callbacks cannot use its client */
    struct known_lease leases[KNOWN_LEASES];  /* a cache, by hash */
};

/* --- leases --- */
static bool read_ttl(struct shipper *shipper, int64_t lease, int64_t *out_ttl_s, struct usher_error *err)
{
    struct plain_response response = {0};
    const char *granted;
    char body[64];
    json_t *root;
    bool is_read;

    snprintf(body, sizeof body, "{\"ID\":\"%" PRId64 "\"}", lease);
    etcd_client_plain_call(&shipper->lease_reader, shipper->admin->settings->local_endpoint, "/v3/kv/lease/timetolive",
                           body, deadline_in_ms(LEASE_CALL_MS), &response);
    root = response.status == 200 ? json_loads(bounded_text_c(&response.text), 0, NULL) : NULL;
    granted = json_get_text(root, "grantedTTL");
    is_read = json_is_object(json_object_get(root, "header"));
    if (is_read)
        *out_ttl_s = granted != NULL ? strtoll(granted, NULL, 10) : 0;
    else
        usher_error_set(err, "cannot read the TTL of lease %" PRIx64 ": %.200s", (uint64_t)lease,
                        bounded_text_c(&response.text));
    json_decref(root);
    bounded_text_done(&response.text);
    return is_read;
}

static bool add_lease(struct shipper *shipper, int64_t lease, struct usher_error *err)
{
    struct known_lease *known =
        &shipper->leases[(uint64_t)lease * UINT64_C(0x9e3779b97f4a7c15) >> 40 & (KNOWN_LEASES - 1)];

    if (known->id == lease && known->segment == shipper->segment)
        return true;
    /* A client can choose an ID again with another TTL, so only a lease that is in constant use stays cached. */
    if ((known->id != lease || known->segment + 1 != shipper->segment || known->ttl_s <= 0) &&
        !read_ttl(shipper, lease, &known->ttl_s, err))
        return false;
    known->id = lease;
    known->segment = shipper->segment;
    return known->ttl_s <= 0 || segment_writer_add_lease(shipper->writer, lease, known->ttl_s, err);
}

/* --- uploads --- */
static void print_report(struct shipper *shipper)
{
    shipper->report.shipped = shipper->shipped;
    admin_print_job_result(shipper->admin, shipper_report_new(&shipper->report));
}

static bool upload_once(struct shipper *shipper)
{
    const struct settings *settings = shipper->admin->settings;
    const struct store_limits limits = {.deadline = deadline_in_ms(SHIPPING_UPLOAD_MS)};
    struct segment_file *closed = &shipper->closed;
    char folder[SEGMENT_NAME_BYTES], name[SEGMENT_NAME_BYTES];

    if (shipper->store == NULL &&
        !store_open(settings->operands[0], settings, environ, &shipper->store, &shipper->failure))
        return false;
    closed->name.is_encrypted = strstr(store_object_suffix(shipper->store), ".age") != NULL;
    segment_folder_write(shipper->cluster, folder);
    segment_name_write(&closed->name, name);
    if (!store_object_write(shipper->store, folder, name, closed->fd, closed->bytes, &limits, &shipper->failure)) {
        store_close(shipper->store);
        shipper->store = NULL;
        return false;
    }
    shipper->shipped = closed->name.last;
    closed->bytes = 0;
    print_report(shipper);
    return true;
}

/* A store reads its credentials once, so a failure may only mean that they have been rotated since. */
static bool close_and_upload(struct shipper *shipper)
{
    bool was_open = shipper->store != NULL;

    shipper->segment++;
    shipper->close_by = deadline_never();
    shipper->interval_ms = shipper->admin->settings->snapshot_changes_ms;
    shipper->has_failed = !segment_writer_end(shipper->writer, &shipper->closed, &shipper->failure) ||
                          !(upload_once(shipper) || (was_open && upload_once(shipper)));
    return !shipper->has_failed;
}

/* The watch has ended, so etcd keeps no backlog for it. The sidecar decides where the next one starts. */
static bool retry_upload(struct shipper *shipper)
{
    while (shipper->closed.bytes > 0) {
        shipper->report.failures++;
        shipper->report.failure = shipper->failure.message;
        print_report(shipper);
        if (admin_is_interrupted(shipper->admin) ||
            admin_sleep(shipper->admin, SHIPPING_TURN_MS + shipper->interval_ms, deadline_in_ms(RETRY_MAX_MS)))
            return false;
        if (upload_once(shipper))
            return true;
    }
    return false;
}

/* --- the watch --- */
/* The watch starts at a revision that is uploaded already: etcd may omit a delete at its first revision. */
static bool take_change(void *self, const struct change *change, struct usher_error *err)
{
    struct shipper *shipper = self;
    struct change timed = *change;

    if (change->revision <= shipper->received)
        return true;
    if (segment_writer_bytes(shipper->writer) == 0)
        shipper->close_by = deadline_in_ms(shipper->interval_ms);
    timed.time_ms = unix_ms();
    shipper->is_within_revision = true;
    return (change->lease == 0 || add_lease(shipper, change->lease, err)) &&
           segment_writer_add(shipper->writer, &timed, err);
}

static bool upload_if_due(struct shipper *shipper)
{
    return (!deadline_is_over(shipper->close_by) && segment_writer_bytes(shipper->writer) < SEGMENT_FULL_BYTES &&
            shipper->received - shipper->shipped < SHIPPING_SEGMENT_REVISIONS) ||
           close_and_upload(shipper);
}

static bool on_revision(void *self, uint64_t revision)
{
    struct shipper *shipper = self;

    shipper->is_within_revision = false;
    shipper->received = revision;
    return upload_if_due(shipper);
}

static bool on_tick(void *self)
{
    struct shipper *shipper = self;

    return shipper->is_within_revision ||
           (!admin_is_interrupted(shipper->admin) && !deadline_is_over(shipper->exit_by) && upload_if_due(shipper));
}

static bool ship(struct shipper *shipper, struct usher_error *err)
{
    const struct watch_request request = {.first = shipper->shipped,
                                          .cluster = shipper->cluster,
                                          .sink = {.self = shipper, .take = take_change},
                                          .on_revision = on_revision,
                                          .on_tick = on_tick};
    uint64_t compacted = 0;
    enum watch_end end = etcd_client_watch(&shipper->watcher, shipper->admin->settings->local_endpoint, &request,
                                           deadline_never(), &compacted, err);

    if (!shipper->has_failed && !shipper->is_within_revision && shipper->received > shipper->shipped)
        (void)close_and_upload(shipper);
    if (shipper->has_failed && !retry_upload(shipper))
        return usher_error_message(err, &shipper->failure.message);
    shipper->report.has_gap = end == WATCH_COMPACTED || end == WATCH_SKIPPED;
    print_report(shipper);
    return end == WATCH_ENDED;
}

static bool parse_start(const struct settings *settings, struct shipper *shipper, struct usher_error *err)
{
    char *end = NULL;

    if (settings->operand_count != 3)
        return usher_error_set(err, "expected the arguments LOCATION CLUSTER_ID REVISION");
    if (settings->snapshot_changes_ms == 0)
        return usher_error_set(err, "--snapshot-changes is missing: the interval between uploads");
    if (!id_from_hex(settings->operands[1], &shipper->cluster.value) || !cluster_id_is_known(shipper->cluster))
        return usher_error_set(err, "CLUSTER_ID: expected a hexadecimal ID, as `etcd-usher status` shows it");
    shipper->shipped = shipper->received = strtoull(settings->operands[2], &end, 10);
    if (*end != '\0' || shipper->shipped == 0 || shipper->shipped >= INT64_MAX)
        return usher_error_set(err, "REVISION: expected a number of at least 1");
    return true;
}

static enum usher_exit run(struct admin_command *admin, struct usher_error *err)
{
    const struct settings *settings = admin->settings;
    struct shipper *shipper = calloc(1, sizeof *shipper);
    bool is_done = false;

    if (shipper == NULL) {
        usher_error_set(err, "out of memory");
        return USHER_EXIT_FAILED;
    }
    if (!parse_start(settings, shipper, err)) {
        free(shipper);
        return USHER_EXIT_USAGE;
    }
    shipper->admin = admin;
    shipper->segment = 1;
    shipper->close_by = deadline_never();
    shipper->exit_by = deadline_in_ms(SHIPPER_LIFE_MS);
    shipper->interval_ms = FIRST_SEGMENT_MS;
    is_done = (shipper->writer = segment_writer_new(shipper->cluster, settings->data_dir, err)) != NULL &&
              etcd_client_init(&shipper->watcher, settings, -1, err) &&
              etcd_client_init(&shipper->lease_reader, settings, -1, err) && ship(shipper, err);
    etcd_client_done(&shipper->lease_reader);
    etcd_client_done(&shipper->watcher);
    segment_writer_free(shipper->writer);
    store_close(shipper->store);
    free(shipper);
    return is_done ? USHER_EXIT_DONE : USHER_EXIT_FAILED;
}

const struct admin_ops admin_ship_ops = {.run = run};
