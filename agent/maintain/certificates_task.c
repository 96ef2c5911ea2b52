/* Warns days before a certificate expires. On expiry its member drops out of the cluster at once, and the others follow
 * a minute later. Checks the chains of the local etcd's server and peer certificates, and that of the agent's own.
 *
 * Also warns once etcd serves a peer certificate that it does not trust itself. It reads its certificate for each
 * connection, but its CAs only at startup. So after a change of the CA, only the open connections keep working. */
#include <time.h>

#include "usher/maintain/entry_points.h"
#include "usher/member/tasks/peer_certificate.h"
#include "usher/member/tasks/task.h"
#include "usher/util/certificate.h"
#include "usher/util/text_file.h"
#include "usher/util/utc_time.h"

/* etcd logs each check of its peer port, since the agent has no peer key. The agent cannot see the peer certificate's
 * file either. But a change of its own files suggests one, which the kubelet may deliver a minute or two later. */
enum { CHECK_EVERY_MS = 10 * 60 * 1000, CHECK_SOON_MS = 2000, STAT_EVERY_MS = 2000 };
/* Before that, an etcd that does not respond is still starting. */
enum { SILENT_AFTER_MS = 5000, ASK_MS = 750 };
enum kind { KIND_SERVER = 0, KIND_PEER, KIND_AGENT, KINDS };

struct certificates_memory {
    int64_t check_at_ms, interval_ms, stat_at_ms;
    uint64_t stamp; /* of the agent's files */
    bool etcd_was_down;
    struct certificate_times chains[KINDS];
    int64_t until_s;    /* the earliest expiry; 0 = unknown */
    int64_t reported_s; /* the expiry that was last reported */
    struct message warning;

    enum tri is_untrusted;
    struct message distrust; /* empty unless etcd distrusts its own peer certificate */
};

static void describe_expiry(struct certificates_memory *memory, const struct settings *settings, enum kind kind)
{
    static const char *const labels[KINDS] = {"etcd's server certificate", "etcd's peer certificate",
                                              "a certificate that the agent uses"};
    const char *const places[KINDS] = {settings->local_endpoint, settings->join.peer_urls.url[0], settings->tls.cert};
    const struct certificate_times *times = &memory->chains[kind];
    char dates[CERTIFICATE_DATES_BYTES], until[UTC_TIME_BYTES];

    message_set(&memory->warning, "%s%s (%.250s)", times->is_of_issuer ? "a CA in the chain of " : "", labels[kind],
                places[kind]);
    utc_time_text(times->until_s, UTC_MINUTES, until);
    if (certificate_is_valid_now(times, "it", dates))
        message_append(&memory->warning, " expires on %s", until);
    else
        message_append(&memory->warning, " is not valid: %s", dates);
    message_next(&memory->warning, "%s", reason_remedy(REASON_CERTIFICATE_ENDS));
}

/* A short-lived certificate can be due before a long-lived one that expires earlier is. */
static void judge_expiry(struct certificates_memory *memory, const struct iteration *iteration)
{
    int64_t now_s = (int64_t)time(NULL), due_s = 0;

    memory->until_s = 0;
    message_clear(&memory->warning);
    for (enum kind kind = 0; kind < KINDS; kind++) {
        const struct certificate_times *times = &memory->chains[kind];
        if (times->until_s == 0)
            continue;
        if (memory->until_s == 0 || times->until_s < memory->until_s)
            memory->until_s = times->until_s;
        if ((now_s >= certificate_warn_from_s(times) || now_s < times->from_s) &&
            (due_s == 0 || times->until_s < due_s)) {
            due_s = times->until_s;
            describe_expiry(memory, iteration->usher->settings, kind);
        }
    }
    if (due_s == 0 || memory->reported_s == due_s)
        return;
    memory->reported_s = due_s;
    usher_warn(iteration->usher, REASON_CERTIFICATE_ENDS, "CertificateEnds", &memory->warning);
}

static void judge_trust(struct certificates_memory *memory, const struct usher *usher, enum tri is_untrusted)
{
    bool was_untrusted = memory->is_untrusted == TRI_YES;

    memory->is_untrusted = is_untrusted;
    message_clear(&memory->distrust);
    if (is_untrusted != TRI_YES)
        return;
    message_set_reason(&memory->distrust, REASON_PEER_CERTIFICATE_UNTRUSTED);
    message_seen(&memory->distrust, "no CA that etcd loaded at startup has signed the certificate at %.250s",
                 usher->settings->join.peer_urls.url[0]);
    if (!was_untrusted)
        usher_warn(usher, REASON_PEER_CERTIFICATE_UNTRUSTED, "PeerCertificateUntrusted", &memory->distrust);
}

/* Without a response, what etcd last served is the best that is known. Returns true if there was a certificate. */
static bool read_served(struct certificates_memory *memory, const struct usher *usher, enum kind kind, const char *url,
                        const char *authority_or_null)
{
    struct certificate_times chain = usher->world->network.read_certificate(usher->world->self, url, authority_or_null,
                                                                            usher_deadline(usher, ASK_MS));

    if (chain.until_s != 0 || !url_is_https(url))
        memory->chains[kind] = chain;
    return chain.until_s != 0;
}

static void read_chains(struct certificates_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct settings *settings = usher->settings;
    char path[PLAN_PATH_BYTES];
    const char *peer_ca = peer_certificate_loaded_ca(settings, path);

    memory->chains[KIND_AGENT] = certificate_read_chain(settings->tls.cert, settings->tls.cacert);
    if (iteration->own.port_accepts == TRI_NO)
        return;
    (void)read_served(memory, usher, KIND_SERVER, settings->local_endpoint, NULL);
    if (settings->join.peer_urls.count > 0 &&
        read_served(memory, usher, KIND_PEER, settings->join.peer_urls.url[0], peer_ca))
        judge_trust(memory, usher,
                    peer_ca == NULL                          ? TRI_UNKNOWN
                    : memory->chains[KIND_PEER].is_untrusted ? TRI_YES
                                                             : TRI_NO);
}

static void check_soon(struct certificates_memory *memory)
{
    memory->check_at_ms = 0;
    memory->interval_ms = CHECK_SOON_MS;
}

static void watch_changes(struct certificates_memory *memory, const struct iteration *iteration)
{
    const struct tls_settings *tls = &iteration->usher->settings->tls;
    uint64_t stamp;

    if (memory->etcd_was_down && iteration->own.port_accepts == TRI_YES)
        memory->check_at_ms = 0;
    memory->etcd_was_down = iteration->own.port_accepts == TRI_NO;
    if (!iteration_is_due(iteration, &memory->stat_at_ms, STAT_EVERY_MS))
        return;
    stamp = text_file_stamp(tls->cert) ^ text_file_stamp(tls->cacert) * 3;
    if (stamp != memory->stamp && memory->interval_ms != 0)
        check_soon(memory);
    memory->stamp = stamp;
}

static bool has_had_time_to_start(const struct iteration *iteration)
{
    int64_t since_ms = iteration->port_accepted_at_ms >= 0 && iteration->own.port_accepts == TRI_NO
                           ? iteration->port_accepted_at_ms
                           : iteration->etcd_expected_since_ms;

    return iteration->own.answered || (since_ms >= 0 && iteration_now_ms(iteration) - since_ms >= SILENT_AFTER_MS);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct certificates_memory *memory = own;

    watch_changes(memory, iteration);
    if (has_had_time_to_start(iteration) && iteration_now_ms(iteration) >= memory->check_at_ms) {
        read_chains(memory, iteration);
        memory->interval_ms = memory->interval_ms == 0 || memory->interval_ms >= CHECK_EVERY_MS / 2
                                  ? CHECK_EVERY_MS
                                  : 2 * memory->interval_ms;
        memory->check_at_ms = iteration_now_ms(iteration) + memory->interval_ms;
    }
    judge_expiry(memory, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct certificates_memory *memory = own;

    out->status.certificate_until_s = memory->until_s;
    out->status.certificate_is_due = memory->warning.text[0] != '\0';
    out->status.peer_certificate_is_untrusted = memory->is_untrusted;
    out->certificate_warning = &memory->warning;
    out->peer_certificate_warning = &memory->distrust;
}

const struct sidecar_task task_certificates = {run_iteration, report, sizeof(struct certificates_memory)};
