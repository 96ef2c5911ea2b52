#include "usher/core/operate/preflight_findings.h"

#include "preflight_rows.h"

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

size_t preflight_judge(const struct preflight_facts *facts, struct finding out_findings[FINDINGS_MAX])
{
    static const struct preflight_table *const tables[] = {&preflight_cluster_rows, &preflight_network_rows,
                                                           &preflight_limit_rows};
    size_t count = 0;

    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
        for (size_t k = 0; k < tables[i]->count; k++) {
            const struct preflight_row *row = &tables[i]->rows[k];
            struct finding finding = {row->severity, row->name, row->sentence, row->seen, row->fix, 0, false};
            if (!facts->in_kubernetes)
                finding.fix = preflight_fix_on_machines(row);
            if (row->applies(facts, &finding))
                count = add(&finding, out_findings, count);
        }
    return count;
}

/* --- `preflight --reach` ------------------------------------------------------------------------------------------ */
static const struct {
    enum severity severity;
    const char *name;
    enum reach reach;
    enum port_result word; /* PORT_UNKNOWN matches any response */
    const char *sentence, *fix;
} reach_rows[] = {
    {SEVERITY_STOP, "name-unknown", REACH_NO_NAME, PORT_UNKNOWN, "the host name does not resolve here",
     "Add the name to the DNS of both the source and the target"},
    {SEVERITY_STOP, "refused", REACH_REFUSED, PORT_UNKNOWN,
     "connection refused: the host responds, but nothing listens on that port",
     "Run this on that host, with its settings, and try again while it listens:\netcd-usher preflight "
     "--listen-for=60s"},
    {SEVERITY_STOP, "silent", REACH_SILENT, PORT_UNKNOWN, "cannot connect: the address does not respond",
     "Allow connections from here to that address and port (check firewalls and routes), or start that host"},
    {SEVERITY_NOTE, "reached", REACH_ACCEPTS, PORT_PREFLIGHT, "reachable: `etcd-usher preflight` responds at that URL",
     "Nothing"},
    {SEVERITY_NOTE, "reached", REACH_ACCEPTS, PORT_ETCD, "reachable: etcd responds at that URL", "Nothing"},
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
                        (reach_rows[k].word == PORT_UNKNOWN || reach_rows[k].word == facts->word[i]);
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
