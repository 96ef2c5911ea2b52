/* `etcd-usher preflight --ignore-checks`: which findings a user may override. */
#include <string.h>

#include "usher/core/operate/preflight_findings.h"

/* A new check is mandatory until it is listed here. */
static const char *const ignorable[] = {
    "alarm-corrupt",
    "alarm-no-space",
    "certificate-ended",
    "certificate-for-clients",
    "certificate-lacks-host",
    "client-url-taken",
    "learner-never-started",
    "member-elsewhere",
    "name-unknown",
    "own-url-unknown",
    "peer-distrusts-us",
    "peer-not-trusted",
    "peer-port-taken",
    "quota-below-database",
    "refused",
    "round-trip-over-election",
    "silent",
    "volume-too-small",
};

static const char *next_entry(const char *entry)
{
    entry += strcspn(entry, ",");
    return *entry == ',' ? entry + 1 : entry;
}

static bool entry_equals(const char *entry, const char *name)
{
    return strcspn(entry, ",") == strlen(name) && strncmp(entry, name, strlen(name)) == 0;
}

static bool is_ignorable(const char *entry)
{
    for (size_t i = 0; i < sizeof ignorable / sizeof ignorable[0]; i++)
        if (entry_equals(entry, ignorable[i]))
            return true;
    return false;
}

const char *preflight_first_not_ignorable(const char *names)
{
    for (const char *entry = names; *entry != '\0'; entry = next_entry(entry))
        if (!is_ignorable(entry))
            return entry;
    return NULL;
}

static bool is_ignored(const char *names, const char *name)
{
    for (const char *entry = names; *entry != '\0'; entry = next_entry(entry))
        if (entry_equals(entry, name))
            return is_ignorable(entry);
    return false;
}

void preflight_ignore(const char *names, struct finding *findings, size_t count)
{
    size_t stops = 0;

    for (size_t i = 0; i < count && findings[i].severity == SEVERITY_STOP; i++) {
        const struct finding finding = findings[i];
        if (is_ignored(names, finding.name)) {
            findings[i].severity = SEVERITY_WARN;
            findings[i].is_ignored = true;
        } else {
            findings[i] = findings[stops];
            findings[stops++] = finding;
        }
    }
}
