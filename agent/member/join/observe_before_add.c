/* Collects the facts that are needed only when this pod is about to be added: the quota of the local etcd, whether it
 * can start (the launcher makes a trial start), and whether the voters are in sync. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "launcher_link.h"
#include "observe_needs.h"
#include "usher/cluster/etcd_flags.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"

enum {
    FILE_BYTES = 8192,
    LAUNCHER_EXPECTED_MS = 10 * 1000, /* if only --with-init suggests that there is a launcher */
    WAIT_MS = 1000,
    STEP_MS = 20
};

void observe_quota(struct usher *usher)
{
    const struct world *world = usher->world;
    struct join_facts *facts = &usher->facts;
    struct etcd_flags flags = {0};

    if (usher->observed.has_launcher) /* the flags were read before, and do not show the quota */
        return;
    world->host.read_etcd_flags(world->self, deadline_in_ms(API_READ_MS), &flags);
    facts->quota_bytes = etcd_flags_quota(&flags);
    usher->observed.has_launcher = flags.has_launcher;
}

static bool read_verdict(struct usher *usher)
{
    char line[FILE_BYTES + 1], last_error[EXIT_LOG_BYTES];
    bool exists = plan_dir_read_text(usher->settings, ETCD_TRIAL_FILE, line, sizeof line);
    char *log_line_text = line + strcspn(line, "\n");

    if (*log_line_text == '\n')
        *log_line_text++ = '\0';
    usher->facts.etcd_starts = strcmp(line, ETCD_TRIAL_WORKS) == 0   ? TRI_YES
                               : strcmp(line, ETCD_TRIAL_FAILS) == 0 ? TRI_NO
                                                                     : TRI_UNKNOWN;
    if (usher->facts.etcd_starts == TRI_NO) {
        exit_log_parse_line(log_line_text, last_error);
        snprintf(usher->observed.etcd_error, sizeof usher->observed.etcd_error, "%.600s%s", last_error,
                 usher->settings->with_init || usher->observed.has_launcher
                     ? ""
                     : " (in the test start by `etcd-usher-exec ask-version`, which the systemd unit runs)");
    }
    return exists;
}

/* Outside containers etcd shares our environment, and the launcher refuses some variables. */
static void check_own_variables(struct usher *usher)
{
    const char *config = NULL;

    for (char **variable = environ; *variable != NULL && usher->facts.etcd_starts != TRI_NO; variable++) {
        if (strncmp(*variable, "ETCD_CONFIG_FILE=", 17) == 0)
            config = *variable + 17;
        if (!etcd_variable_overrides_plan(*variable))
            continue;
        usher->facts.etcd_starts = TRI_NO;
        snprintf(usher->observed.etcd_error, sizeof usher->observed.etcd_error,
                 "%.*s is set: etcd would bootstrap or discover a cluster in conflict with the start plan",
                 (int)strcspn(*variable, "="), *variable);
    }
    if (usher->facts.etcd_starts == TRI_NO || config == NULL || config[0] == '\0' ||
        etcd_config_is_planned(config, usher->settings->plan_dir))
        return;
    usher->facts.etcd_starts = TRI_NO;
    snprintf(usher->observed.etcd_error, sizeof usher->observed.etcd_error,
             "with ETCD_CONFIG_FILE=%.300s, etcd ignores all flags and environment variables", config);
}

/* A native sidecar starts before etcd's container, which the kubelet starts once any plan exists. Any other sidecar
 * runs beside that container, and joins after a restore. */
static bool launcher_is_expected(const struct usher *usher, int64_t waited_ms)
{
    if (usher->observed.has_launcher)
        return usher->settings->with_init || usher->is_sidecar;
    return usher->settings->with_init && waited_ms < LAUNCHER_EXPECTED_MS;
}

/* Polls in short steps, to delay the join only by the trial. The next iteration reads the result and fresh facts. */
static void wait_for_verdict(struct usher *usher)
{
    const struct world *world = usher->world;
    int64_t until_ms = world_now_ms(world) + WAIT_MS;

    while (!read_verdict(usher) && world_now_ms(world) < until_ms)
        if (world->clock.wait(world->self, deadline_in_ms(STEP_MS)))
            break;
    usher->facts.etcd_starts = TRI_UNKNOWN;
}

void observe_trial(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    int64_t now_ms = world_now_ms(usher->world);
    bool was_asked = usher->observed.trial_since_ms >= 0, was_tried;

    was_tried = read_verdict(usher);
    if (facts->etcd_starts == TRI_UNKNOWN)
        check_own_variables(usher);
    if (was_tried || facts->etcd_starts == TRI_NO)
        return;
    if (!was_asked)
        usher->observed.trial_since_ms = now_ms;
    facts->etcd_is_tried = launcher_is_expected(usher, now_ms - usher->observed.trial_since_ms);
    if (facts->etcd_is_tried && was_asked)
        wait_for_verdict(usher);
}

void observe_discard_trial(const struct usher *usher)
{
    char path[PLAN_PATH_BYTES];

    (void)unlink(plan_dir_path(usher->settings, ETCD_TRIAL_FILE, path));
}

enum { FEW_ENTRIES = 1000 }; /* tolerated lag: clients keep writing during the parallel queries */

/* Queries all voters, because a poll stops at the first linearizable read. */
void observe_sync(struct usher *usher)
{
    const struct member_list *list = &usher->view.list;
    struct join_facts *facts = &usher->facts;
    struct survey survey;
    bool wanted[MEMBERS_MAX] = {false};
    uint64_t most = 0;

    for (size_t i = 0; i < list->count; i++)
        wanted[i] = !list->members[i].is_learner;
    survey_members(usher->world, &usher->view, wanted, deadline_in_ms(HEALTH_POLL_MS), &survey);
    for (size_t i = 0; i < list->count; i++)
        if (survey.of[i].address != NULL && survey.of[i].status.raft_applied_index > most)
            most = survey.of[i].status.raft_applied_index;
    facts->sync_is_asked = true;
    facts->voters_in_sync = 0;
    for (size_t i = 0; i < list->count; i++)
        if (survey.of[i].address != NULL && member_id_is_known(survey.of[i].status.leader) &&
            survey.of[i].status.raft_applied_index + FEW_ENTRIES >= most)
            facts->voters_in_sync++;
}
