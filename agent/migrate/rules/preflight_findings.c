/* Evaluates the tables of preflight checks, and applies --ignore-checks. */
#include "usher/migrate/rules/preflight_findings.h"

#include <string.h>

#include "preflight_rows.h"

static const struct preflight_table *const tables[] = {&preflight_cluster_rows, &preflight_network_rows,
                                                       &preflight_limit_rows};

/* Alternative fixes outside Kubernetes, where kubectl and chart values do not apply. */
static const struct {
    const char *name, *fix, *paste;
} machine_fixes[] = {
    {"version-one-way", "to keep a rollback possible, install the cluster's etcd version here", NULL},
    {"other-changers",
     "look for timers, scripts and playbooks on the source, and disable them until the migration is complete:",
     "systemctl list-timers"},
    {"peer-url-taken", "give this machine its own peer URL: ETCD_INITIAL_ADVERTISE_PEER_URLS, or --peer-url", NULL},
    {"client-url-taken", "give this machine its own client URL: ETCD_ADVERTISE_CLIENT_URLS, or --client-url", NULL},
    {"peer-port-taken", "find the process that listens on the port, and stop it:", "ss -ltnp"},
    {"certificate-lacks-host", "issue a certificate that includes the host of the advertised URL", NULL},
};

static struct finding finding_of(const struct preflight_row *row, bool in_kubernetes)
{
    struct finding finding = {row->severity,   row->name,           .sentence = row->sentence, .seen = row->seen,
                              .fix = row->fix, .paste = row->paste, .command = row->command};

    if (row->reason != REASON_UNKNOWN)
        (void)preflight_use_reason(&finding, row->reason);
    if (!in_kubernetes && (row->command == COMMAND_IMAGE_TAG || row->command == COMMAND_VOLUME_SIZE))
        finding.command = COMMAND_NONE;
    for (size_t i = 0; !in_kubernetes && i < sizeof machine_fixes / sizeof machine_fixes[0]; i++)
        if (strcmp(machine_fixes[i].name, finding.name) == 0) {
            preflight_replace_fix(&finding, machine_fixes[i].fix);
            finding.paste = machine_fixes[i].paste;
        }
    return finding;
}

static size_t add(const struct finding *finding, struct finding findings[FINDINGS_MAX], size_t count)
{
    size_t at = count;

    if (count == FINDINGS_MAX)
        return count;
    for (; at > 0 && findings[at - 1].severity < finding->severity; at--)
        findings[at] = findings[at - 1];
    findings[at] = *finding;
    return count + 1;
}

static bool applies(const struct preflight_condition *when, const struct preflight_facts *facts,
                    struct finding *finding)
{
    if (when->any_member != NULL)
        finding->about = preflight_matching_members(facts, when->any_member);
    for (unsigned i = 0; when->any_certificate != NULL && i < CERTIFICATES; i++)
        if (when->any_certificate(&facts->certificates[i]))
            finding->files |= 1U << i;
    for (unsigned i = 0; when->any_volume != NULL && i < VOLUMES; i++)
        if (when->any_volume(&facts->volumes[i]))
            finding->files |= 1U << i;
    if ((when->any_member != NULL || when->any_certificate != NULL || when->any_volume != NULL) &&
        (finding->about | finding->files) == 0)
        return false;
    return (when->holds == NULL || when->holds(facts)) && (when->custom == NULL || when->custom(facts, finding));
}

size_t preflight_judge(const struct preflight_facts *facts, struct finding out_findings[FINDINGS_MAX])
{
    size_t count = 0;

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
        for (size_t k = 0; k < tables[i]->count; k++) {
            const struct preflight_row *row = &tables[i]->rows[k];
            struct finding finding = finding_of(row, facts->in_kubernetes);
            if (applies(&row->when, facts, &finding))
                count = add(&finding, out_findings, count);
        }
    return count;
}

/* --- `preflight --reach` ------------------------------------------------------------------------------------------ */
#define LISTEN_THERE                                                                                                   \
    .fix = "run this on that host, with its settings, and try again while it listens:",                                \
    .paste = "etcd-usher preflight --listen-for=60s"

static const struct {
    enum reach reach;
    enum port_result result; /* PORT_UNKNOWN matches any response */
    struct finding finding;
} reach_rows[] = {
    {REACH_NO_NAME,
     PORT_UNKNOWN,
     {SEVERITY_STOP, "name-unknown", .sentence = "the host name does not resolve here",
      .fix = "add the name to the DNS of both the source and the target"}},
    {REACH_REFUSED,
     PORT_UNKNOWN,
     {SEVERITY_STOP, "refused", .sentence = "connection refused: the host responds, but nothing listens on that port",
      LISTEN_THERE}},
    {REACH_TIMEOUT,
     PORT_UNKNOWN,
     {SEVERITY_STOP, "silent", .sentence = "cannot connect: the address does not respond",
      .fix = "allow connections from here to that address and port (check firewalls and routes), or start that host"}},
    {REACH_ACCEPTS,
     PORT_PREFLIGHT,
     {SEVERITY_NOTE, "reached", .sentence = "reachable: `etcd-usher preflight` responds at that URL"}},
    {REACH_ACCEPTS, PORT_ETCD, {SEVERITY_NOTE, "reached", .sentence = "reachable: etcd responds at that URL"}},
    {REACH_ACCEPTS,
     PORT_UNKNOWN,
     {SEVERITY_WARN, "something-answers",
      .sentence = "an unidentified server responds: it may be a TLS port, a load balancer or a mesh proxy",
      LISTEN_THERE}},
    {REACH_UNKNOWN,
     PORT_UNKNOWN,
     {SEVERITY_NOTE, "not-known", .sentence = "not checked: the DNS lookup got no response", .fix = "try again"}},
};

size_t preflight_judge_reach(const struct reach_facts *facts, struct finding out_findings[FINDINGS_MAX])
{
    size_t count = 0, row_count = sizeof reach_rows / sizeof reach_rows[0];
    bool is_reported[PREFLIGHT_URLS_MAX] = {false};

    for (size_t k = 0; k < row_count; k++) {
        struct finding finding = reach_rows[k].finding;
        finding.seen = SEEN_REACH_URLS;
        finding.about = 0;
        for (size_t i = 0; i < facts->count; i++) {
            bool fits = facts->reach[i] == reach_rows[k].reach &&
                        (reach_rows[k].result == PORT_UNKNOWN || reach_rows[k].result == facts->result[i]);
            if (!fits || is_reported[i])
                continue;
            is_reported[i] = true;
            finding.about |= 1U << i;
        }
        if (finding.about != 0)
            count = add(&finding, out_findings, count);
    }
    return count;
}

bool preflight_check_at(size_t index, struct finding *out)
{
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        if (index < tables[i]->count) {
            *out = finding_of(&tables[i]->rows[index], true);
            return true;
        }
        index -= tables[i]->count;
    }
    if (index >= sizeof reach_rows / sizeof reach_rows[0])
        return false;
    *out = reach_rows[index].finding;
    return true;
}

/* --- `preflight --ignore-checks` ---------------------------------------------------------------------------------- */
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
    "peer-files-unusable",
    "peer-not-trusted",
    "peer-port-taken",
    "peer-url-proxied",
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
