/* Evaluates the tables of preflight checks, and applies --ignore-checks. */
#include "usher/core/operate/preflight_findings.h"

#include <string.h>

#include "preflight_rows.h"

static const struct preflight_table *const tables[] = {&preflight_cluster_rows, &preflight_network_rows,
                                                       &preflight_limit_rows};

/* Alternative fixes outside Kubernetes, where kubectl and chart values do not apply. */
static const struct {
    const char *name, *fix; /* `name` is that of the row */
} machine_fixes[] = {
    {"version-too-new", "Install etcd {their-version} here, and upgrade all members after the migration"},
    {"version-too-old", "Install etcd {their-version} here"},
    {"version-one-way", "To keep a rollback possible, install etcd {their-version} here"},
    {"other-changers", "Look for timers, scripts and playbooks on the source, and disable them until the migration is "
                       "complete:\nsystemctl list-timers"},
    {"peer-url-taken", "Give this machine its own peer URL: ETCD_INITIAL_ADVERTISE_PEER_URLS, or --peer-url"},
    {"client-url-taken", "Give this machine its own client URL: ETCD_ADVERTISE_CLIENT_URLS, or --client-url"},
    {"peer-port-taken", "Find the process that listens on the port, and stop it:\nss -ltnp"},
    {"certificate-lacks-host", "Issue a certificate that includes the host of the advertised URL: {own-hosts}"},
    {"volume-too-small", "Put the data directory on a file system of {volume} or more, or free up space"},
};

static const char *fix_on_machines(const struct preflight_row *row)
{
    for (size_t i = 0; i < sizeof machine_fixes / sizeof machine_fixes[0]; i++)
        if (strcmp(machine_fixes[i].name, row->name) == 0)
            return machine_fixes[i].fix;
    return row->fix;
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
            finding->about |= 1U << i;
    if ((when->any_member != NULL || when->any_certificate != NULL) && finding->about == 0)
        return false;
    return (when->holds == NULL || when->holds(facts)) && (when->custom == NULL || when->custom(facts, finding));
}

size_t preflight_judge(const struct preflight_facts *facts, struct finding out_findings[FINDINGS_MAX])
{
    size_t count = 0;

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
        for (size_t k = 0; k < tables[i]->count; k++) {
            const struct preflight_row *row = &tables[i]->rows[k];
            struct finding finding = {row->severity, row->name, row->sentence, row->seen, row->fix, 0, false};
            if (!facts->in_kubernetes)
                finding.fix = fix_on_machines(row);
            if (applies(&row->when, facts, &finding))
                count = add(&finding, out_findings, count);
        }
    return count;
}

/* --- `preflight --reach` ------------------------------------------------------------------------------------------ */
static const struct {
    enum severity severity;
    const char *name;
    enum reach reach;
    enum port_result result; /* PORT_UNKNOWN matches any response */
    const char *sentence, *fix;
} reach_rows[] = {
    {SEVERITY_STOP, "name-unknown", REACH_NO_NAME, PORT_UNKNOWN, "the host name does not resolve here",
     "Add the name to the DNS of both the source and the target"},
    {SEVERITY_STOP, "refused", REACH_REFUSED, PORT_UNKNOWN,
     "connection refused: the host responds, but nothing listens on that port",
     "Run this on that host, with its settings, and try again while it listens:\netcd-usher preflight "
     "--listen-for=60s"},
    {SEVERITY_STOP, "silent", REACH_TIMEOUT, PORT_UNKNOWN, "cannot connect: the address does not respond",
     "Allow connections from here to that address and port (check firewalls and routes), or start that host"},
    {SEVERITY_NOTE, "reached", REACH_ACCEPTS, PORT_PREFLIGHT, "reachable: `etcd-usher preflight` responds at that URL",
     preflight_no_fix},
    {SEVERITY_NOTE, "reached", REACH_ACCEPTS, PORT_ETCD, "reachable: etcd responds at that URL", preflight_no_fix},
    {SEVERITY_WARN, "something-answers", REACH_ACCEPTS, PORT_UNKNOWN,
     "an unidentified server responds: it may be a TLS port, a load balancer or a mesh proxy",
     "Run this on that host, with its settings, and try again while it listens:\netcd-usher preflight "
     "--listen-for=60s"},
    {SEVERITY_NOTE, "not-known", REACH_UNKNOWN, PORT_UNKNOWN, "not checked: the DNS lookup got no response",
     "Try again"},
};

size_t preflight_judge_reach(const struct reach_facts *facts, struct finding out_findings[FINDINGS_MAX])
{
    size_t count = 0, row_count = sizeof reach_rows / sizeof reach_rows[0];
    bool is_reported[PREFLIGHT_URLS_MAX] = {false};

    for (size_t k = 0; k < row_count; k++) {
        struct finding finding = {
            reach_rows[k].severity, reach_rows[k].name, reach_rows[k].sentence, "{urls}", reach_rows[k].fix, 0, false};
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
            const struct preflight_row *row = &tables[i]->rows[index];
            *out = (struct finding){row->severity, row->name, row->sentence, row->seen, row->fix, 0, false};
            return true;
        }
        index -= tables[i]->count;
    }
    if (index >= sizeof reach_rows / sizeof reach_rows[0])
        return false;
    *out = (struct finding){reach_rows[index].severity,
                            reach_rows[index].name,
                            reach_rows[index].sentence,
                            "{urls}",
                            reach_rows[index].fix,
                            0,
                            false};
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
