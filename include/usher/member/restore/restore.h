/* The parts of a restore that the join loop, the sidecar and `etcd-usher restore` share
 * (agent/member/restore/rules/README.md, Restore). */
#pragma once

#include "usher/member/restore/rules/restore_sources.h"
#include "usher/member/usher.h"

enum { ASKED_VOLUMES_MAX = ENDPOINTS_MAX + REMEMBERED_MAX };

/* What the agents beside all known client URLs report. About 1 MB: allocate it with calloc. */
struct asked_volumes {
    size_t count;
    const char
        *urls[ASKED_VOLUMES_MAX]; /* borrowed from the usher's view and record: valid until either is read again */
    struct volume_report volumes[ASKED_VOLUMES_MAX];
};

/* What follows from those reports alone, without the Kubernetes API. Allocate it with calloc. */
struct site_survey {
    struct asked_volumes asked;
    struct rescue_facts volumes;
    struct restore_members members;
};

/* -- observe_restore.c -- */
/* After observe_disk(): fills facts.snapshot from `path`, and the limits that restore_object() compares it with. */
void observe_snapshot_file(struct usher *usher, const char *path);
/* Asks the agents at the endpoints of the last poll and of the record; 2 s at most. Being asked also makes each of them
 * read the set record in its next iteration, which is how a new request reaches them quickly. An agent at an endpoint
 * from before our last restore is included only if its cluster is of our lineage. */
void observe_volumes(const struct usher *usher, struct asked_volumes *out);
void observe_survey(const struct usher *usher, struct site_survey *out); /* calls observe_volumes() */
/* The same, only to have the other agents read the set record. */
void observe_prompt_agents(const struct usher *usher);
/* Fills facts.restored while this set waits for another site, or while the record cannot be read and another cluster
 * answers. Call it before answers of other clusters are dropped from the view. */
void observe_restored_cluster(struct usher *usher);

/* -- observe_fetch.c -- */
/* Starts the download of --restore-from to `path`, or follows it, and describes it in observed.restore_status. A failed
 * download is retried after a delay. READY means that the file is complete; the caller must still judge it. */
enum restore_state observe_fetch(struct usher *usher, const char *path);

/* -- observe_restore_trial.c: fills facts.trial, while this member tries the snapshot. May take 10 s. -- */
void observe_restore_trial(struct usher *usher);

/* -- restore_deadline.c -- */
/* Withdraws the pending request if this process has seen it make no progress for set_record_restore_patience_ms(). Call
 * it in every iteration; a failed write is retried by the next call. */
void restore_withdraw_if_overdue(struct usher *usher);
/* While the members stop: declares those lost whose pod is gone and no longer wanted, if newer data may be discarded.
 * Reads the Kubernetes API. */
void restore_skip_scaled_away(struct usher *usher);

/* -- apply_record.c: JOIN_CONFIRM_STOP, JOIN_WITHDRAW_RESTORE and JOIN_BEGIN_RESTORE. False: observe and retry. -- */
USHER_MUST_CHECK bool apply_restore_step(struct usher *usher, const struct join_decision *decision,
                                         struct usher_error *err);
/* Withdraws the pending request, with the reason's sentence and `evidence` as its cause. */
USHER_MUST_CHECK bool apply_restore_withdraw(struct usher *usher, enum reason reason, const char *evidence,
                                             struct usher_error *err);

/* -- restore_text.c -- */
/* Why restore_object() objects, with the figures and the remedy; "" if it does not. */
void restore_describe_objection(const struct join_facts *facts, char *out, size_t out_bytes);
/* True if that objection is a wrong password, which --reset-root-password corrects. */
bool restore_needs_password_reset(const struct join_facts *facts);
/* Like restore_describe_objection(), for the snapshot of --restore-from: it also names the setting to change. */
void restore_describe_configured(const struct usher *usher, char *out, size_t out_bytes);
/* The evidence for a decision of the restore rows; "" if there is none. */
void restore_describe_decision(const struct usher *usher, const struct join_decision *decision, char *out,
                               size_t out_bytes);
/* "the volume of etcd-2 (revision 52)" or "snapshot s3://... (revision 40, 3h old)". */
void restore_describe_source(const struct restore_source *source, char *out, size_t out_bytes);
/* "45s", "12m", "3h" or "9d" since `at_s` (seconds since 1970); "unknown" for 0. Returns `out`. */
const char *restore_age_text(int64_t at_s, char out[24]);

/* -- restore_advice.c -- */
/* Like restore_add_command(), for a snapshot and the segments up to `revision`; 0 = the snapshot alone. The snapshot is
 * another cluster's, so the command keeps this agent's password. */
void restore_add_backup_command(struct bounded_text *text, const struct settings *settings, const char *snapshot,
                                uint64_t revision);
/* Appends, in backticks, the command that restores this source: the plugin's in Kubernetes, the agent's elsewhere.
 * `gone` is the value of --gone, or "". */
void restore_add_command(struct bounded_text *text, const struct settings *settings,
                         const struct restore_source *source, const char *gone);
/* Likewise, the command with which this site joins `cluster`; 0 = the one that another site is restoring. */
void restore_add_join_command(struct bounded_text *text, const struct settings *settings, struct cluster_id cluster);
/* During an outage: names the newest source and the one command that restores it, or --join if another site was
 * restored. Asks the other agents at most every 10 s. The text belongs to `usher`, and is "" if no source is known. */
const char *restore_advice(struct usher *usher);
/* The same, and logs it once a minute; `line_at_ms` starts at 0, and is kept between calls. "" during a restore, and
 * while the outage is short enough to be a restart or an election. */
const char *restore_advise_in_outage(struct usher *usher, int64_t outage_ms, int64_t *line_at_ms);
