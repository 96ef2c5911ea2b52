/* The trial start, which keeps a member that cannot start from being added. etcd bootstraps an unreachable
 * single-member cluster and reports readiness; then it is killed, and its data is deleted. */
#include "trial.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "usher/launcher/trial_protocol.h"

#define TRIAL_DIRECTORY ".usher-trial"

enum { LIMIT_MS = 15 * 1000 };
enum { TEXT_BYTES = LOG_LINE_BYTES + 32 }; /* longer than any path */

enum verdict { VERDICT_UNKNOWN = 0, VERDICT_WORKS, VERDICT_FAILS, VERDICT_REFUSED };

/* The result is unknown if etcd was killed from outside, or the trial could not be set up. */
static enum verdict verdict_of_exit(int status)
{
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_DONE;

    return code == EXIT_DONE || code == EXIT_CANNOT_TRY ? VERDICT_UNKNOWN
           : code == EXIT_REFUSED                       ? VERDICT_REFUSED
                                                        : VERDICT_FAILS;
}

/* Waits until etcd exits, is ready, or times out. */
static enum verdict run(const struct launch_plan *plan, char **argv, const struct trial_place *place,
                        struct exit_log *capture, const volatile sig_atomic_t *stop_signal)
{
    long long until_ms = now_ms() + LIMIT_MS;
    struct trial_process etcd;
    enum verdict verdict;

    if (!trial_process_start_etcd(&etcd, capture, plan, argv, place))
        return VERDICT_UNKNOWN;
    while (trial_process_step(&etcd) && !trial_process_serves(&etcd) && now_ms() < until_ms && *stop_signal == 0) {
    }
    verdict = etcd.pid == 0 ? verdict_of_exit(etcd.status) : etcd.ready_at_ms != 0 ? VERDICT_WORKS : VERDICT_UNKNOWN;
    trial_process_end(&etcd);
    return verdict;
}

/* Also called before a trial, because a killed one leaves its directories behind. */
static void remove_trial_directories(const struct launch_plan *plan, const struct trial_place *place)
{
    remove_tree(place->data_dir);
    if (plan->wal_dir[0] != '\0')
        remove_tree(place->wal_dir);
}

bool run_trial(const struct launch_plan *plan, char **argv, const volatile sig_atomic_t *stop_signal)
{
    static const char *const texts[] = {ETCD_TRIAL_UNKNOWN "\n", ETCD_TRIAL_WORKS "\n", ETCD_TRIAL_FAILS "\n",
                                        ETCD_TRIAL_FAILS "\n"};
    static struct exit_log capture;
    const char *program = program_of(argv);
    int lock = open(plan->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char directory[TEXT_BYTES], wal_directory[TEXT_BYTES], report[TEXT_BYTES];
    const struct trial_place place = {.data_dir = directory, .wal_dir = wal_directory};
    enum verdict verdict = VERDICT_UNKNOWN;

    capture = (struct exit_log){0};
    /* The units of etcd and of its sidecar may both run a trial at the same time. */
    if (lock >= 0 && flock(lock, LOCK_EX) == 0 && program != NULL && is_etcd(program) &&
        concatenate(directory, sizeof directory, plan->data_dir, "/" TRIAL_DIRECTORY, END) &&
        concatenate(wal_directory, sizeof wal_directory, plan->wal_dir, TRIAL_DIRECTORY, END)) {
        remove_trial_directories(plan, &place);
        verdict = run(plan, argv, &place, &capture, stop_signal);
        remove_trial_directories(plan, &place);
    }
    if (lock >= 0)
        close(lock);
    if (concatenate(report, sizeof report, texts[verdict], verdict >= VERDICT_FAILS ? exit_log_redacted(&capture) : "",
                    END))
        (void)write_in_plan_directory(ETCD_TRIAL_FILE, report);
    return verdict != VERDICT_REFUSED;
}

/* The value that `init` will use: its own variable, else etcd's. If neither is set, `init` may get it as a flag that we
 * cannot see; then etcd's flag is assumed to agree with it. */
static const char *setting(char **argv, const char *ours, const struct etcd_setting *fallback)
{
    const char *value = getenv(ours);

    if (value == NULL || value[0] == '\0')
        value = etcd_setting_value(argv, fallback->flag, fallback->variable);
    return value != NULL && value[0] != '\0' ? value : fallback->value;
}

void run_trial_before_init(char **argv)
{
    static struct launch_plan plan;
    static const volatile sig_atomic_t no_signal;
    char path[TEXT_BYTES];

    plan_clear(&plan);
    plan.data_dir = setting(argv, "USHER_DATA_DIR", &(struct etcd_setting){"data-dir", "ETCD_DATA_DIR", ""});
    plan.wal_dir = setting(argv, "USHER_WAL_DIR", &(struct etcd_setting){"wal-dir", "ETCD_WAL_DIR", ""});
    plan.name = setting(argv, "USHER_NAME", &(struct etcd_setting){"name", "ETCD_NAME", "default"});
    plan.peer_urls =
        setting(argv, "USHER_PEER_URL",
                &(struct etcd_setting){"initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS", ""});
    plan.client_urls = setting(argv, "USHER_CLIENT_URL",
                               &(struct etcd_setting){"advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS", ""});
    if (plan.data_dir[0] != '\0' && concatenate(path, sizeof path, plan.data_dir, "/member", END) &&
        access(path, F_OK) != 0)
        (void)run_trial(&plan, argv, &no_signal);
    else
        (void)remove_in_plan_directory(ETCD_TRIAL_FILE); /* the result applied to an empty volume */
}
