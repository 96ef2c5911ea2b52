/* Warns days before a certificate expires. On expiry its member drops out of the cluster at once, and the others follow
 * a minute later. Checks the local etcd's server and peer certificates, and the files that the agent itself uses. */
#include <time.h>

#include "usher/sidecar/task.h"
#include "usher/util/certificate.h"

enum { CHECK_EVERY_MS = 6 * 3600 * 1000 }; /* etcd logs every check if it rejects our certificate */
enum { ASK_MS = 1000, SERVED = 2, FILES = 2 };

struct memory {
    int64_t again_at_ms;
    int64_t until_s;    /* the earliest expiry; 0 = unknown */
    int64_t reported_s; /* the expiry that was last reported */
    struct message warning;
};

static void keep_earliest(struct memory *memory, const struct certificate_times *times, const char *label,
                          const char *where)
{
    int64_t now_s = (int64_t)time(NULL);
    char dates[CERTIFICATE_DATES_BYTES], until[32];

    if (times->until_s == 0 || (memory->until_s != 0 && times->until_s >= memory->until_s))
        return;
    memory->until_s = times->until_s;
    message_clear(&memory->warning);
    if (now_s < certificate_warn_from_s(times) && now_s >= times->from_s)
        return;
    message_set(&memory->warning, "%s (%.250s)", label, where);
    certificate_write_time(times->until_s, until);
    if (certificate_is_valid_now(times, "it", dates))
        message_append(&memory->warning, " expires on %s", until);
    else
        message_append(&memory->warning, " is not valid: %s", dates);
    message_next(&memory->warning,
                 "renew it: members and clients cannot connect with an invalid certificate (docs/security.md)");
}

static void check_certificates(struct memory *memory, const struct iteration *iteration)
{
    const struct settings *settings = iteration->usher->settings;
    const struct world *world = iteration->usher->world;
    const char *urls[SERVED] = {settings->local_endpoint, settings->join.peer_urls.url[0]};
    static const char *const label[SERVED] = {"etcd's server certificate", "etcd's peer certificate"};
    const char *const files[FILES] = {settings->tls.cert, settings->tls.cacert};
    struct certificate_times served[SERVED] = {{0, 0}};

    memory->until_s = 0;
    message_clear(&memory->warning);
    world->network.read_certificates(world->self, urls, settings->join.peer_urls.count > 0 ? SERVED : 1,
                                     deadline_in_ms(ASK_MS), served);
    for (size_t i = 0; i < SERVED; i++)
        keep_earliest(memory, &served[i], label[i], urls[i]);
    for (size_t i = 0; i < FILES; i++) {
        struct certificate_facts facts = {.state = CERTIFICATE_NOT_GIVEN};
        if (files[i][0] != '\0')
            certificate_read(files[i], "", &facts);
        if (facts.state == CERTIFICATE_READ)
            keep_earliest(memory, &facts.times, "a certificate that the agent uses", files[i]);
    }
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;

    if (!iteration->own.answered || !iteration_is_due(iteration, &memory->again_at_ms, CHECK_EVERY_MS))
        return;
    check_certificates(memory, iteration);
    if (memory->warning.text[0] == '\0' || memory->reported_s == memory->until_s)
        return;
    memory->reported_s = memory->until_s;
    log_message(LOG_LEVEL_WARN, NULL, &memory->warning);
    usher_event(iteration->usher, true, "CertificateEnds", &memory->warning);
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;

    out->certificate_until_s = memory->until_s;
    out->certificate_warning = &memory->warning;
}

const struct sidecar_task task_certificates = {run_iteration, report, sizeof(struct memory)};
