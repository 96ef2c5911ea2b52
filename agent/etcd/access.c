#include "usher/etcd/access.h"

#include <string.h>

enum reason access_of_refusal(enum etcd_refusal refusal, bool has_user, bool has_token)
{
    switch ((int)refusal) {
    case REFUSAL_USER_EMPTY:
        return has_user ? REASON_ACCESS_LOGIN : REASON_ACCESS_NO_USER;
    case REFUSAL_BAD_TOKEN:
    case REFUSAL_AUTH_FAILED:
        return REASON_ACCESS_LOGIN;
    /* without a token, etcd checked the client certificate's common name, not the configured user */
    case REFUSAL_PERMISSION_DENIED:
        return has_user && !has_token ? REASON_ACCESS_LOGIN : REASON_ACCESS_NOT_ROOT;
    case REFUSAL_CN_GATEWAY:
        return REASON_ACCESS_COMMON_NAME;
    default:
        return REASON_UNKNOWN;
    }
}

bool access_shows_quorum(enum etcd_refusal refusal)
{
    return refusal == REFUSAL_USER_EMPTY || refusal == REFUSAL_BAD_TOKEN || refusal == REFUSAL_PERMISSION_DENIED;
}

/* Matches Go's default response for an unknown path. A proxy's error page is longer. */
static bool is_bare_404(const struct http_reply *reply)
{
    static const char text[] = "404 page not found";
    return reply->status == 404 && reply->body_bytes >= sizeof text - 1 && reply->body_bytes <= sizeof text + 1 &&
           memcmp(reply->body, text, sizeof text - 1) == 0;
}

enum reason access_of_reply(const struct http_reply *reply)
{
    if (reply->outcome == HTTP_ANSWERED)
        return is_bare_404(reply) ? REASON_ACCESS_NO_GATEWAY : REASON_UNKNOWN;
    if (reply->speaks_http2)
        return REASON_ACCESS_NO_GATEWAY;
    if (reply->has_invalid_dates)
        return REASON_ACCESS_OUT_OF_TIME;
    switch (reply->distrust) {
    case HTTP_WE_DISTRUST:
        return REASON_ACCESS_THEIR_CERTIFICATE;
    case HTTP_THEY_DISTRUST:
        return REASON_ACCESS_OUR_CERTIFICATE;
    case HTTP_DISTRUST_UNKNOWN:
        break;
    }
    return REASON_UNKNOWN;
}
