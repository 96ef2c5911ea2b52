/* The framework for admin commands, which act on the whole cluster from any host that can reach it. A command polls the
 * members, decides one step, executes it, and polls again. Each command is a `struct admin_ops` in the directory of its
 * feature. */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/member/tasks/rules/cluster_facts.h"
#include "usher/member/usher.h"

struct json_t;

enum { ADMIN_TEXT_BYTES = 1024 };

struct admin_command {
    const struct settings *settings; /* its positional arguments name the command's targets */
    const struct world *world;
    struct usher usher;         /* its view is from the last poll of all members */
    struct cluster_facts facts; /* from that poll: the input for leadership and removal decisions */
    size_t target_count;        /* the members that the arguments name; an ID need not be in the member list */
    struct member_id targets[ADMIN_ARGUMENTS_MAX];
    bool was_checked;                   /* all targets were resolved, and the command's check passed */
    bool owner_was_checked;             /* admin_may_act() has passed */
    struct cluster_id recorded_cluster; /* as admin_may_act() has read it; 0 = unknown */
    bool is_retry;                      /* this step is a retry, and is not announced again */
    char refusal[PROBLEM_BYTES];        /* etcd's or libcurl's error for the last step; "" = it succeeded */
    struct deadline deadline;           /* --timeout; never = no limit while there is progress */
    enum reason waiting_for;            /* these three belong to admin_note_waiting() */
    int64_t waiting_since_ms;
    bool has_reported_network;
    struct admin_decision decision; /* the last one of admin_run() */
    void *state;                    /* the running command's private state */
    bool skips_unresponsive;        /* the next poll does not wait for members that did not respond to the last one */
    size_t member_url_count;        /* client URLs from the last member list */
    char member_urls[ENDPOINTS_MAX][URL_BYTES];
    const char *done_prefix; /* printed before the final message; NULL = none */
    bool is_on_terminal;     /* no plugin reads the output, so it omits the phrases that they match */
    /* Prints a progress line, which has no newline. */
    void (*print)(void *self, const char *line);
    /* Prints to standard output after admin_redirect_progress(); NULL before. */
    void (*print_json)(void *self, const char *line);
    /* Asks the user to confirm, and returns true for yes. NULL without a terminal. */
    bool (*confirm)(void *self, const char *question);
    void *callback_self; /* context of the callbacks */
};

/* The callbacks that implement an admin command. */
struct admin_ops {
    bool resolves_members; /* its arguments name members, which are resolved in the first member list */
    /* Reads standard input before anything else does. False: end with err. NULL = nothing to read. */
    bool (*read_input)(const struct admin_command *admin, struct usher_error *err);
    /* Runs once on the first member list, before any change; may add targets. False: end with err. NULL = no check. */
    bool (*check)(struct admin_command *admin, struct usher_error *err);
    void (*observe)(struct admin_command *admin); /* reads further facts after each poll of the members; NULL = none */
    struct admin_decision (*decide)(const struct admin_command *admin);
    /* Prints and executes any step except ADMIN_MOVE_LEADER, and returns true on success. With --dry-run it updates the
     * last poll's result as if the step had succeeded. NULL = no such steps. */
    bool (*take)(struct admin_command *admin, const struct admin_decision *decision);
    /* Returns the fields of the JSON result, which command_admin() prints. NULL = it prints none. */
    struct json_t *(*result_fields)(const struct admin_command *admin);
    /* Replaces the decide-and-execute loop, for a command that has its own control flow. */
    enum usher_exit (*run)(struct admin_command *admin, struct usher_error *err);
};

/* `admin` must be zeroed, and is as large as struct usher: use calloc. All other arguments are borrowed. */
void admin_init(struct admin_command *admin, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null);

/* Every command begins with this. Returns false, and prints the result, if the set record is not known to be ours. A
 * record that is merely unreadable raises no objection here; the commands that remove a member refuse it themselves. */
USHER_MUST_CHECK bool admin_may_act(struct admin_command *admin, struct usher_error *err);

/* Makes a linearizable read and gets the status of every member, into usher.view and facts. An unresponsive member
 * delays this by at most 2 s, unless admin->skips_unresponsive is set. A failed poll shows no quorum. If two
 * clusters respond, the list is that of the local member's cluster. */
void admin_poll(struct admin_command *admin);

/* Runs the command until it is done, is refused, or reaches --timeout (if that is 0: ADMIN_PROGRESS_TIMEOUT_MS without
 * progress). With --dry-run each step is printed and assumed to succeed, and nothing is changed. On failure err has the
 * message for the user. */
enum usher_exit admin_run(struct admin_command *admin, const struct admin_ops *ops, struct usher_error *err);

enum { ADMIN_PROGRESS_TIMEOUT_MS = 60 * 1000 };

/* Returns when --timeout expires, counted from now; never if it is 0. */
struct deadline admin_timeout(const struct admin_command *admin);
/* Sleeps for `ms`, but not past `by`. Returns true if a signal ended the sleep. A signal that was noticed earlier does
 * not end it, so a loop must also check admin_is_interrupted(). */
bool admin_sleep(const struct admin_command *admin, int64_t ms, struct deadline by);
bool admin_is_interrupted(const struct admin_command *admin);
/* Reads the status of one endpoint. Returns false if it does not respond within 2 s. */
bool admin_read_status(const struct admin_command *admin, const char *address, struct etcd_status *out);

/* For read-only commands: polls until `decide` no longer waits, or the deadline expires. Returns the last decision. */
struct admin_decision admin_await(struct admin_command *admin,
                                  struct admin_decision (*decide)(struct admin_command *admin, void *self), void *self,
                                  struct deadline by);
/* Writes the decision's message, target and remedy into err. Returns REFUSED for a refusal, TIMEOUT for a wait, and
 * FAILED for anything else or after an interrupt. */
enum usher_exit admin_explain(const struct admin_command *admin, const struct admin_decision *decision,
                              struct usher_error *err);
/* Resolves an argument to a member, and adds it to admin->targets. On failure err lists the candidates. */
USHER_MUST_CHECK bool admin_resolve_member(struct admin_command *admin, const char *argument, struct usher_error *err);

/* Finds which of the unresponsive members are dead; a missing response alone is no proof
 * (agent/member/tasks/rules/README.md, Dead members). A member is dead if the peer metrics of a quorum of voters show
 * it as disconnected twice. Both arrays are indexed like the last member list, and the output must be zeroed. Takes 2 s
 * if any member is unresponsive. */
void admin_find_dead(const struct admin_command *admin, const bool is_unresponsive[MEMBERS_MAX],
                     bool out_is_dead[MEMBERS_MAX]);

/* Prints a line with the unreachable URL for each disconnected pair of members, as of the last poll. Returns false if
 * none is known. Reads the voters' peer metrics once per member. */
bool admin_print_connectivity(const struct admin_command *admin);
/* Records that the command waits for `reason`. After 20 s it prints the disconnected members and a remedy, once. */
void admin_note_waiting(struct admin_command *admin, enum reason reason);

/* Formats a member as "etcd-1 (2ac9077694729db1, http://etcd-1.west:2379)", and returns `out`. */
const char *admin_describe_member(const struct admin_command *admin, struct member_id id, char out[ADMIN_TEXT_BYTES]);
/* Describes the polled endpoints and why none served a linearizable read; "" if one did. */
void admin_describe_endpoints(const struct admin_command *admin, char out[ADMIN_TEXT_BYTES]);
/* For --dry-run: makes this member the leader in the last poll's result. */
void admin_simulate_leader(struct admin_command *admin, struct member_id to);
/* For --dry-run: removes this member from the last poll's member list, if it is there. */
void admin_simulate_removal(struct admin_command *admin, struct member_id id);
void admin_print(const struct admin_command *admin, const char *format, ...) USHER_PRINTF(2, 3);
/* Returns true if the call succeeded. Otherwise prints its error, unless that repeats the previous one. */
bool admin_step_succeeded(struct admin_command *admin, const struct etcd_answer *answer);
/* Removes the member through another voter, or simulates that for --dry-run. True if it is gone, or already was. */
bool admin_remove_member(struct admin_command *admin, struct member_id id);
/* The same, through the voter at `address`. Fails if that is NULL. */
bool admin_remove_member_through(struct admin_command *admin, const char *address, struct member_id id);

/* --- --output=json: progress goes to standard error, and one JSON line reports the result --- */
bool admin_wants_json(const struct admin_command *admin);
/* Also true with --for-plugin, where that line follows the text on standard output. */
bool admin_wants_result(const struct admin_command *admin);
/* With --output=json, redirects admin_print() to standard error. If the command writes data to standard output, it
 * always does so, and JSON lines go there too. */
void admin_redirect_progress(struct admin_command *admin, bool output_carries_data);
/* Prints `object` as one line if admin_wants_result(). Releases `object`, which may be NULL. */
void admin_print_json(const struct admin_command *admin, struct json_t *object);
/* Prints the result so far of a job (io/job_api.h), whatever --output is. Releases `result`, which may be NULL. */
void admin_print_job_result(const struct admin_command *admin, struct json_t *result);
/* Like admin_print_json(), for `fields` together with "ok", "reason" and "message". The message of a failure is err's
 * text. */
void admin_print_result(const struct admin_command *admin, enum usher_exit exit, enum reason reason,
                        const struct usher_error *err, struct json_t *fields);
