/* Examines the etcd that the launcher will exec, which only etcd's container can see: its version, for the final
 * version check, and its limits for a restore. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/cluster/version.h"
#include "usher/etcd_releases.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/net/proxy.h"

enum { QUERY_LIMIT_MS = 5000, OUTPUT_BYTES = 256, VERSION_TEXT_BYTES = 32 };

static _Noreturn void exec_version_query(const char *program, int out)
{
    char *const argv[] = {(char *)(unsigned long)program, (char *)(unsigned long)"--version", NULL};
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    if (null >= 0 && dup2(null, STDIN_FILENO) >= 0 && dup2(null, STDERR_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0)
        execvp(program, argv);
    _exit(127);
}

/* Reads the start of the output, until EOF or the deadline. Returns false on a timeout. */
static bool read_output(int from, char output[OUTPUT_BYTES])
{
    long long until_ms = now_ms() + QUERY_LIMIT_MS;
    size_t length = 0;

    while (length < OUTPUT_BYTES - 1 && now_ms() < until_ms) {
        struct pollfd poll_fd = {.fd = from, .events = POLLIN};
        ssize_t count;
        if (poll(&poll_fd, 1, (int)(until_ms - now_ms())) <= 0)
            continue;
        count = read(from, output + length, OUTPUT_BYTES - 1 - length);
        if (count <= 0 && errno != EINTR)
            break;
        length += count > 0 ? (size_t)count : 0;
    }
    output[length] = '\0';
    return now_ms() < until_ms;
}

static bool has_timed_out;

static struct etcd_version query_version(const char *program)
{
    char output[OUTPUT_BYTES], *line;
    int pipe_fds[2];
    pid_t child;

    if (pipe2(pipe_fds, O_CLOEXEC) != 0)
        return (struct etcd_version){0};
    child = fork();
    if (child == 0)
        exec_version_query(program, pipe_fds[1]);
    close(pipe_fds[1]);
    if (child > 0) {
        has_timed_out = !read_output(pipe_fds[0], output);
        kill(child, SIGKILL); /* our own child, and its output has been read */
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR) {
        }
    }
    close(pipe_fds[0]);
    line = child > 0 ? strstr(output, "etcd Version: ") : NULL;
    if (line == NULL)
        return (struct etcd_version){0};
    line[strcspn(line, "\r\n")] = '\0';
    return version_parse(line);
}

/* Queried once: the container's binary does not change. */
static struct etcd_version version;
static bool was_queried, was_saved;

/* Also saves the version for the agent, which checks it before adding a member. Our own check does not need that. */
static struct etcd_version our_version(const char *program)
{
    char text[VERSION_TEXT_BYTES];

    if (!was_queried && program != NULL && is_etcd(program)) { /* a script might ignore --version, and start etcd */
        version = query_version(program);
        version_text(version, text, sizeof text);
        was_saved = text[0] != '\0' && write_in_plan_directory("etcd-version", text);
    }
    was_queried = true;
    return version;
}

bool report_etcd_version(const char *program)
{
    (void)our_version(program);
    return was_saved;
}

bool version_query_timed_out(const char *program) { return !version_is_known(our_version(program)) && has_timed_out; }

bool can_bump_revision(const char *program) { return etcd_has(our_version(program), ETCD_BUMPS_REVISION); }

static const char *advice_for(enum version_conflict conflict)
{
    switch (conflict) {
    case VERSION_TOO_NEW:
        return ". Next: start this member with the version that the others run, then upgrade all members one minor "
               "version at a time; older members would panic on this version's first log entry, and on every restart";
    case VERSION_NEEDS_PATCH:
        return ". Next: first upgrade every 3.5 member to " ETCD_3_5
               " or later: with older members, etcd 3.6 and later mistake voters for learners";
    case VERSION_TOO_OLD:
        return ". Next: start this member with the version that the others run: an etcd older than every member cannot "
               "join";
    case VERSION_CONFLICT_NONE: break;
    }
    return "";
}

static bool is_first_start(const struct launch_plan *plan)
{
    return strcmp(plan->reason, "start-joining") == 0 || strcmp(plan->reason, "start-awaited") == 0;
}

static const char *describe_conflict(const char *program, const char *between, struct etcd_version other,
                                     const char *advice)
{
    static char message[768];
    char our_text[VERSION_TEXT_BYTES], other_text[VERSION_TEXT_BYTES];

    version_text(our_version(program), our_text, sizeof our_text);
    version_text(other, other_text, sizeof other_text);
    (void)concatenate(message, sizeof message, "this etcd is ", our_text, between, other_text, advice, END);
    return message;
}

const char *check_etcd_version(const struct launch_plan *plan, const char *program)
{
    const char *comma = strchr(plan->etcd_versions, ',');
    struct version_range members = {0};
    enum version_conflict conflict;

    if (plan->restore_version[0] != '\0' && version_is_known(our_version(program)) &&
        our_version(program).minor < version_parse(plan->restore_version).minor)
        return describe_conflict(program, ", but the snapshot is from etcd ", version_parse(plan->restore_version),
                                 ". Next: use that etcd version or a later one");
    if (plan->etcd_versions[0] == '\0')
        return NULL;
    version_range_add(&members, version_parse(plan->etcd_versions));
    if (comma != NULL)
        version_range_add(&members, version_parse(comma + 1));
    conflict = is_first_start(plan) ? version_judge_join(our_version(program), &members)
                                    : version_judge_start(our_version(program), &members);
    if (conflict == VERSION_CONFLICT_NONE)
        return NULL;
    return describe_conflict(program, ", but a member of the cluster runs ", members.lowest, advice_for(conflict));
}

/* --- Restore limits: the agent checks the quota and the restore tool before it stops any member --- */
static bool is_executable_in(const char *directory, size_t length, const char *name)
{
    char path[PATH_TEXT_BYTES];

    if (length >= sizeof path)
        return false;
    memcpy(path, directory, length);
    return concatenate(path + length, sizeof path - length, "/", name, END) && access(path, X_OK) == 0;
}

/* Where restore.c looks for it: beside etcd, or on the PATH if etcd is found there. */
static bool has_tool(const char *program, const char *name)
{
    const char *slash = strrchr(program, '/'), *path = getenv("PATH");

    if (slash != NULL)
        return is_executable_in(program, (size_t)(slash - program), name);
    for (path = path != NULL ? path : "/usr/local/bin:/bin:/usr/bin"; *path != '\0'; path += *path == ':' ? 1 : 0) {
        size_t length = strcspn(path, ":");
        if (is_executable_in(path, length, name))
            return true;
        path += length;
    }
    return false;
}

static bool has_one_client_listener(char **argv)
{
    const char *urls = etcd_setting_value(argv, "listen-client-urls", "ETCD_LISTEN_CLIENT_URLS");
    const char *http_urls = etcd_setting_value(argv, "listen-client-http-urls", "ETCD_LISTEN_CLIENT_HTTP_URLS");

    return (urls == NULL || strchr(urls, ',') == NULL) && (http_urls == NULL || http_urls[0] == '\0');
}

void report_proxy_variables(void)
{
    static struct proxy_variables variables;
    static char text[PROXY_TEXT_BYTES];

    proxy_read_environment(environ, &variables);
    if (concatenate(text, sizeof text, variables.http, "\n", variables.https, "\n", variables.no_proxy, END))
        (void)write_in_plan_directory(ETCD_PROXY_FILE, text);
}

void report_etcd_limits(char **argv)
{
    const char *program = program_of(argv), *quota = etcd_quota(argv);
    const char *election = etcd_setting_value(argv, "election-timeout", "ETCD_ELECTION_TIMEOUT");

    /* A script or a config file usually leaves the variable as it is, and a wrong value only lengthens a hold. */
    (void)write_in_plan_directory(ETCD_ELECTION_FILE, election != NULL ? election : "0");
    if (program != NULL)
        (void)write_in_plan_directory(ETCD_TOOL_FILE, has_tool(program, "etcdutl")   ? "etcdutl"
                                                      : has_tool(program, "etcdctl") ? "etcdctl"
                                                                                     : "none");
    if (!is_etcd(argv[0]) || etcd_config_file(argv) != NULL) /* a script or a config file may set other values */
        return;
    (void)write_in_plan_directory(ETCD_QUOTA_FILE, quota != NULL ? quota : "0");
    (void)write_in_plan_directory(ETCD_LISTENERS_FILE, has_one_client_listener(argv) ? "1" : "several");
}
