#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/launcher/trial_protocol.h"

const char *plan_directory(void)
{
    const char *directory = getenv("USHER_PLAN_DIR");
    return directory != NULL && directory[0] != '\0' ? directory : "/run/etcd-usher";
}

bool path_in_plan_directory(const char *name, char out[PATH_TEXT_BYTES])
{
    return concatenate(out, PATH_TEXT_BYTES, plan_directory(), "/", name, END);
}

static ssize_t read_file(const char *path, char out[LAUNCH_FILE_BYTES + 1])
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t length = 0, count;

    if (fd < 0)
        return -1;
    do {
        count = read(fd, out + length, (size_t)(LAUNCH_FILE_BYTES - length));
        length += count > 0 ? count : 0;
    } while (count > 0 || (count < 0 && errno == EINTR));
    close(fd);
    out[length] = '\0';
    return count < 0 ? -1 : length;
}

ssize_t read_in_plan_directory(const char *name, char out[LAUNCH_FILE_BYTES + 1])
{
    char path[PATH_TEXT_BYTES];

    return path_in_plan_directory(name, path) ? read_file(path, out) : -1;
}

bool remove_in_plan_directory(const char *name)
{
    char path[PATH_TEXT_BYTES];

    return path_in_plan_directory(name, path) && unlink(path) == 0;
}

void report_peer_ca(const char *path)
{
    static char text[LAUNCH_FILE_BYTES + 1];
    struct stat entry;

    /* A pipe has the size 0. What is read from it would be missing for etcd. */
    if (stat(path, &entry) != 0 || entry.st_size == 0 || read_file(path, text) != entry.st_size ||
        strstr(text, "PRIVATE KEY") != NULL)
        text[0] = '\0';
    (void)write_in_plan_directory(ETCD_PEER_CA_FILE, text);
}

bool write_in_plan_directory(const char *name, const char *text)
{
    char path[PATH_TEXT_BYTES], temporary[PATH_TEXT_BYTES];
    bool is_written;
    int fd;

    if (!path_in_plan_directory(name, path) || !path_in_plan_directory("etcd-word.new", temporary))
        return false;
    fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        return false;
    is_written = write(fd, text, strlen(text)) == (ssize_t)strlen(text);
    if (close(fd) == 0 && is_written && rename(temporary, path) == 0)
        return true;
    unlink(temporary);
    return false;
}

static void parse_line(struct launch_plan *plan, const char *key, const char *value, const char **out_format)
{
    const struct {
        const char *key;
        const char **target;
    } fields[] = {
        {"state", &plan->state},
        {"reason", &plan->reason},
        {"message", &plan->message},
        {"initial-cluster", &plan->initial_cluster},
        {"initial-cluster-state", &plan->initial_cluster_state},
        {"initial-cluster-token", &plan->token},
        {"name", &plan->name},
        {"data-dir", &plan->data_dir},
        {"wal-dir", &plan->wal_dir},
        {"initial-advertise-peer-urls", &plan->peer_urls},
        {"advertise-client-urls", &plan->client_urls},
        {"etcd-versions", &plan->etcd_versions},
        {"database-bytes", &plan->database_bytes},
        {"quota-backend-bytes", &plan->quota_bytes},
        {"restore-from", &plan->restore_from},
        {"restore-bump", &plan->restore_bump},
        {"restore-version", &plan->restore_version},
        {"trial-snapshot", &plan->trial_snapshot},
        {"trial-scheme", &plan->trial_scheme},
        {"format", out_format},
    };

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        if (strcmp(fields[i].key, key) == 0)
            *fields[i].target = value;
}

void plan_clear(struct launch_plan *plan)
{
    plan->state = plan->reason = plan->message = plan->initial_cluster = plan->initial_cluster_state = plan->token = "";
    plan->name = plan->data_dir = plan->wal_dir = plan->peer_urls = plan->client_urls = plan->etcd_versions =
        plan->database_bytes = plan->quota_bytes = plan->restore_from = plan->restore_bump = plan->restore_version = "";
    plan->trial_snapshot = plan->trial_scheme = "";
}

static bool parse(struct launch_plan *plan)
{
    const char *format = "";
    bool has_end = false;

    plan_clear(plan);
    /* A last line without a newline is truncated, and is ignored. */
    for (char *line = plan->text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        char *equals = memchr(line, '=', (size_t)(end - line));
        *end = '\0';
        if (equals != NULL) {
            *equals = '\0';
            parse_line(plan, line, equals + 1, &format);
            has_end |= strcmp(line, "end") == 0 && strcmp(equals + 1, "1") == 0;
        }
    }
    return has_end && strcmp(format, plan->restore_from[0] == '\0' ? "1" : "2") == 0;
}

bool plan_file_read(struct launch_plan *out) { return read_in_plan_directory("launch", out->text) >= 0 && parse(out); }

bool plan_is_held_again(void)
{
    static struct launch_plan latest; /* separate, because argv points into the first plan */

    return plan_file_read(&latest) && strcmp(latest.state, "start") != 0;
}
