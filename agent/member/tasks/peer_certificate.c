#include "usher/member/tasks/peer_certificate.h"

#include <sys/stat.h>

#include "usher/launcher/trial_protocol.h"

enum { ASK_MS = 750 };

const char *peer_certificate_loaded_ca(const struct settings *settings, char path[PLAN_PATH_BYTES])
{
    struct stat entry;

    return stat(plan_dir_path(settings, ETCD_PEER_CA_FILE, path), &entry) == 0 && entry.st_size > 0 ? path : NULL;
}

enum tri peer_certificate_is_untrusted(const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct url_list *urls = &usher->settings->join.peer_urls;
    char path[PLAN_PATH_BYTES];
    const char *peer_ca = peer_certificate_loaded_ca(usher->settings, path);
    struct certificate_times chain;

    if (peer_ca == NULL || urls->count == 0 || !iteration->own.answered)
        return TRI_UNKNOWN;
    chain = usher->world->network.read_certificate(usher->world->self, urls->url[0], peer_ca, deadline_in_ms(ASK_MS));
    return chain.until_s == 0 ? TRI_UNKNOWN : chain.is_untrusted ? TRI_YES : TRI_NO;
}
