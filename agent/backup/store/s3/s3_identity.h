/* Temporary credentials for the identity of this pod or machine: which service issues them, and what it responds.
 * Nothing declared here does any I/O; s3_renew() sends the requests. */
#pragma once

#include "usher/settings/settings.h"

/* Google's access tokens may have 12 KiB. AWS states no maximum for its session tokens. */
enum { S3_KEY_BYTES = 512, S3_TOKEN_BYTES = 16 * 1024, S3_ROLE_NAME_BYTES = 129, S3_REFUSAL_BYTES = 512 };

struct s3_identity {
    enum s3_identity_kind kind; /* UNKNOWN = none: the credentials are static */
    char url[PATH_BYTES];       /* of the request; for EC2, the prefix of its three requests */
    char token_file[PATH_BYTES];
    char token[S3_TOKEN_BYTES]; /* AWS_CONTAINER_AUTHORIZATION_TOKEN, used if there is no token_file */
    char role_arn[PATH_BYTES], session_name[128];
};

/* The value of a variable in a NULL-terminated KEY=VALUE array, without a byte-order mark; or "". */
const char *s3_variable(char *const environment[], const char *name);

/* Selects the service. With `wanted` UNKNOWN ("auto") that is STS or the container endpoint if the standard AWS
 * variables name one, and otherwise none: a metadata service is never the default. `default_sts_url` applies unless
 * AWS_ENDPOINT_URL_STS is set. False, with a usage error, if the variables are incomplete or name an address that must
 * not be used. */
USHER_MUST_CHECK bool s3_identity_select(enum s3_identity_kind wanted, const char *default_sts_url,
                                         char *const environment[], struct s3_identity *out, struct usher_error *err);
/* For messages: "the EC2 instance role", or the role's ARN. */
const char *s3_identity_name(const struct s3_identity *identity);
/* Whether a token may be sent to this URL: it uses HTTPS, or its host is a loopback address. */
bool s3_url_is_confidential(const char *url);

/* --- responses ---------------------------------------------------------------------------------------------------- */
struct s3_temporary_credentials {
    char key[S3_KEY_BYTES], secret[S3_KEY_BYTES]; /* "" for GKE */
    char token[S3_TOKEN_BYTES];                   /* the session token, or GKE's OAuth access token */
    int64_t lifetime_s;                           /* 0 if they have expired already; at most a day */
};

/* Parses a service's successful response, sent at the Unix time `now_s`. All values are printable ASCII without spaces,
 * so they are safe in a header. False if one is missing, malformed or too long; *out is then zeroed. */
USHER_MUST_CHECK bool s3_identity_parse(enum s3_identity_kind kind, const char *body, int64_t now_s,
                                        struct s3_temporary_credentials *out);
/* Parses EC2's list of instance roles, which has one line. The name is safe in a URL. */
USHER_MUST_CHECK bool s3_identity_parse_role(const char *body, char out[S3_ROLE_NAME_BYTES]);
/* The service's own explanation of a failure, as one printable line, or "". Of a 200 response it takes only an error
 * code and message, because the rest may be credentials. It is "" if the body repeats `sent_token`. */
void s3_identity_parse_refusal(long status, const char *body, const char *sent_token, char out[S3_REFUSAL_BYTES]);

/* When to renew credentials: 15 minutes before they expire, but not before half of their lifetime has passed. */
int64_t s3_identity_renew_after_ms(int64_t lifetime_ms);
