#include "pki.h"

#include <arpa/inet.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "usher/util/certificate.h"
#include "usher/util/pem.h"

enum { HOST_BYTES = 256, SERIAL_BITS = 127, DAY_S = 24 * 60 * 60, CLOCK_SKEW_S = 60 * 60 };
enum { GO_MIN_CURVE_BITS = 224, GO_MIN_RSA_BITS = 1024 };

struct key_pair {
    X509 *certificate;
    EVP_PKEY *key;
};

static void key_pair_done(struct key_pair *parsed)
{
    X509_free(parsed->certificate);
    EVP_PKEY_free(parsed->key);
}

static X509 *read_certificate(const char *pem) { return certificate_parse(pem, strlen(pem)); }

/* False unless the key belongs to the certificate. Call key_pair_done() either way. */
static bool read_pair(const struct pki_pair *pair, struct key_pair *out)
{
    char no_passphrase[] = ""; /* or OpenSSL would prompt for one */
    BIO *in = pem_open(pair->key, strlen(pair->key));

    out->key = in != NULL ? PEM_read_bio_PrivateKey(in, NULL, NULL, no_passphrase) : NULL;
    BIO_free(in);
    out->certificate = read_certificate(pair->certificate);
    return out->key != NULL && out->certificate != NULL && X509_check_private_key(out->certificate, out->key) == 1;
}

static bool read_pem(BIO *from, char out[PKI_PEM_BYTES])
{
    int length = BIO_read(from, out, PKI_PEM_BYTES - 1);

    out[length > 0 ? length : 0] = '\0';
    return length > 0 && length < PKI_PEM_BYTES - 1;
}

static bool write_pair(const struct key_pair *parsed, struct pki_pair *out)
{
    BIO *text = BIO_new(BIO_s_secmem());
    bool is_written =
        text != NULL && PEM_write_bio_X509(text, parsed->certificate) == 1 && read_pem(text, out->certificate) &&
        PEM_write_bio_PrivateKey(text, parsed->key, NULL, NULL, 0, NULL, NULL) == 1 && read_pem(text, out->key);

    BIO_free(text);
    return is_written;
}

static bool add_to_subject(X509 *certificate, const char *field, const char *text)
{
    return text == NULL || X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), field, MBSTRING_UTF8,
                                                      (const unsigned char *)text, -1, -1, 0) == 1;
}

/* A new key, and its certificate without issuer, extensions and signature. Call key_pair_done() either way. */
static bool begin_certificate(const char *common_name, int days, struct key_pair *out)
{
    BIGNUM *serial = BN_new();
    X509 *certificate = out->certificate = X509_new();
    bool is_done;

    out->key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    is_done = serial != NULL && certificate != NULL && out->key != NULL &&
              X509_set_version(certificate, X509_VERSION_3) == 1 &&
              BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
              BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) != NULL &&
              X509_gmtime_adj(X509_getm_notBefore(certificate), -CLOCK_SKEW_S) != NULL &&
              X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, NULL) != NULL &&
              X509_set_pubkey(certificate, out->key) == 1 && add_to_subject(certificate, "O", "etcd") &&
              add_to_subject(certificate, "CN", common_name);
    BN_free(serial);
    return is_done;
}

static bool add_extension(X509 *certificate, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX context;
    X509_EXTENSION *extension;
    bool is_added;

    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    is_added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

static bool sign(X509 *certificate, const struct key_pair *issuer)
{
    return X509_set_issuer_name(certificate, X509_get_subject_name(issuer->certificate)) == 1 &&
           add_extension(certificate, issuer->certificate, NID_subject_key_identifier, "hash") &&
           X509_sign(certificate, issuer->key, EVP_sha256()) > 0;
}

static bool openssl_failed(const char *what, struct usher_error *err)
{
    const char *cause = ERR_reason_error_string(ERR_peek_last_error());

    return usher_error_set(err, "cannot create %s: %s", what, cause != NULL ? cause : "unknown OpenSSL error");
}

bool pki_create_ca(const char *common_name, struct pki_pair *out, struct usher_error *err)
{
    struct key_pair ca = {0};
    bool is_done = begin_certificate(common_name, PKI_CA_DAYS, &ca) &&
                   add_extension(ca.certificate, ca.certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
                   add_extension(ca.certificate, ca.certificate, NID_key_usage, "critical,keyCertSign,cRLSign") &&
                   sign(ca.certificate, &ca) && write_pair(&ca, out);

    key_pair_done(&ca);
    return is_done || openssl_failed("the CA", err);
}

/* Copies the next entry and advances; false at the end. An overlong entry becomes "", which is not a valid host. */
static bool next_host(const char **list, char out[HOST_BYTES])
{
    size_t length;

    *list += strspn(*list, ", ");
    length = strcspn(*list, ", ");
    snprintf(out, HOST_BYTES, "%.*s", length < HOST_BYTES ? (int)length : 0, *list);
    *list += length;
    return length > 0;
}

static bool is_address(const char *host)
{
    struct in6_addr address;

    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

static bool is_dns_name(const char *host)
{
    const char *name = strncmp(host, "*.", 2) == 0 ? host + 2 : host;

    return name[0] != '\0' &&
           name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.")] == '\0';
}

static bool check_hosts(const char *hosts, struct usher_error *err)
{
    char host[HOST_BYTES];
    size_t count = 0;

    for (; next_host(&hosts, host); count++)
        if (!is_address(host) && !is_dns_name(host))
            return usher_error_set(err, "\"%s\" is neither a DNS name nor an IP address", host);
    return count > 0 || usher_error_set(err, "a certificate needs at least one DNS name or IP address");
}

static bool add_hosts(X509 *certificate, const char *hosts)
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    char host[HOST_BYTES];
    bool is_added = names != NULL;

    while (is_added && next_host(&hosts, host)) {
        GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, is_address(host) ? GEN_IPADD : GEN_DNS, host, 0);
        is_added = name != NULL && sk_GENERAL_NAME_push(names, name) > 0;
        if (!is_added)
            GENERAL_NAME_free(name);
    }
    is_added = is_added && X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0, X509V3_ADD_DEFAULT) == 1;
    GENERAL_NAMES_free(names);
    return is_added;
}

static bool read_ca(const struct pki_pair *pair, struct key_pair *out, struct usher_error *err)
{
    if (!read_pair(pair, out) || X509_check_ca(out->certificate) != 1)
        return usher_error_set(err, "tls.crt and tls.key are not a CA certificate (CA:TRUE) and its unencrypted key");
    return X509_cmp_current_time(X509_get0_notAfter(out->certificate)) > 0 ||
           usher_error_set(err, "the CA certificate has expired");
}

static bool issue(const struct key_pair *ca, const struct pki_request *request, struct key_pair *leaf)
{
    bool is_server = request->hosts != NULL;

    return begin_certificate(request->common_name, PKI_LEAF_DAYS, leaf) &&
           (!is_server || add_hosts(leaf->certificate, request->hosts)) &&
           add_extension(leaf->certificate, ca->certificate, NID_basic_constraints, "critical,CA:FALSE") &&
           add_extension(leaf->certificate, ca->certificate, NID_key_usage, "critical,digitalSignature") &&
           add_extension(leaf->certificate, ca->certificate, NID_ext_key_usage,
                         is_server ? "serverAuth,clientAuth" : "clientAuth") &&
           add_extension(leaf->certificate, ca->certificate, NID_authority_key_identifier, "keyid,issuer") &&
           sign(leaf->certificate, ca);
}

bool pki_issue(const struct pki_pair *ca, const struct pki_request *request, struct pki_pair *out,
               struct usher_error *err)
{
    struct key_pair issuer = {0}, leaf = {0};
    bool is_done = (request->hosts == NULL || check_hosts(request->hosts, err)) && read_ca(ca, &issuer, err) &&
                   ((issue(&issuer, request, &leaf) && write_pair(&leaf, out)) || openssl_failed("a certificate", err));

    key_pair_done(&issuer);
    key_pair_done(&leaf);
    return is_done;
}

/* OpenSSL compares a wildcard in `hosts` literally. */
static bool has_hosts(X509 *certificate, const char *hosts)
{
    char host[HOST_BYTES];

    while (next_host(&hosts, host))
        if ((is_address(host) ? X509_check_ip_asc(certificate, host, 0)
                              : X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NO_WILDCARDS, NULL)) != 1)
            return false;
    return true;
}

static bool has_common_name(const X509 *certificate, const char *wanted)
{
    char name[HOST_BYTES];
    int length = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);

    return length >= 0 && (size_t)length == strlen(wanted) && strcmp(name, wanted) == 0;
}

bool pki_is_pair_of(const struct pki_pair *pair, const char *common_name)
{
    struct key_pair parsed = {0};
    bool is_match = read_pair(pair, &parsed) && has_common_name(parsed.certificate, common_name);

    key_pair_done(&parsed);
    return is_match;
}

const char *pki_renewal_cause(const struct pki_pair *leaf, const struct pki_pair *ca, const struct pki_request *request)
{
    X509 *issuer = read_certificate(ca->certificate);
    time_t renew_by = time(NULL) + (time_t)PKI_RENEW_DAYS * DAY_S;
    struct key_pair parsed = {0};
    const char *cause = NULL;

    if (!read_pair(leaf, &parsed))
        cause = "its certificate or key is unusable";
    else if (issuer == NULL || X509_verify(parsed.certificate, X509_get0_pubkey(issuer)) != 1)
        cause = "it was signed by another CA";
    else if (X509_cmp_time(X509_get0_notAfter(parsed.certificate), &renew_by) <= 0)
        cause = "it expires soon";
    else if (request->hosts != NULL && !has_hosts(parsed.certificate, request->hosts))
        cause = "it lacks a host name or address";
    else if (request->hosts == NULL && !has_common_name(parsed.certificate, request->common_name))
        cause = "it has another common name";
    key_pair_done(&parsed);
    X509_free(issuer);
    return cause;
}

static bool contains(const char *bundle, const X509 *wanted)
{
    BIO *in = pem_open(bundle, strlen(bundle));
    bool is_there = false;
    X509 *found;

    while (!is_there && wanted != NULL && in != NULL && (found = PEM_read_bio_X509(in, NULL, NULL, NULL)) != NULL) {
        is_there = X509_cmp(found, wanted) == 0;
        X509_free(found);
    }
    BIO_free(in);
    return is_there;
}

bool pki_bundle_contains(const char *bundle, const char *certificate)
{
    X509 *wanted = read_certificate(certificate);
    bool is_there = contains(bundle, wanted);

    X509_free(wanted);
    return is_there;
}

bool pki_bundle_edit(const char *bundle, const char *removed, const char *added, char out[PKI_PEM_BYTES],
                     struct usher_error *err)
{
    BIO *in = pem_open(bundle, strlen(bundle)), *text = BIO_new(BIO_s_mem());
    bool is_done = in != NULL && text != NULL;
    X509 *found;

    while (is_done && (found = PEM_read_bio_X509(in, NULL, NULL, NULL)) != NULL) {
        is_done = contains(removed, found) || PEM_write_bio_X509(text, found) == 1;
        X509_free(found);
    }
    is_done = is_done && BIO_puts(text, added) == (int)strlen(added) && read_pem(text, out);
    BIO_free(in);
    BIO_free(text);
    return is_done || usher_error_set(err, "the changed list of CAs would be empty, or exceed %d bytes", PKI_PEM_BYTES);
}

static bool is_supported_key(const EVP_PKEY *key)
{
    char curve[32] = "";

    if (EVP_PKEY_is_a(key, "EC") && EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL) == 1) {
        const char *nist_name = EC_curve_nid2nist(OBJ_sn2nid(curve));
        return nist_name != NULL && nist_name[0] == 'P' && EVP_PKEY_get_bits(key) >= GO_MIN_CURVE_BITS;
    }
    return EVP_PKEY_is_a(key, "ED25519") || (EVP_PKEY_is_a(key, "RSA") && EVP_PKEY_get_bits(key) >= GO_MIN_RSA_BITS);
}

/* What OpenSSL accepts in a CA, and Go's crypto/x509 does not. Go accepts a version 1 certificate as a root. */
static const char *ca_problem(X509 *ca)
{
    const EVP_PKEY *key = ca != NULL ? X509_get0_pubkey(ca) : NULL;
    int is_explicit = 0;

    if (key == NULL)
        return "is not a readable certificate";
    if (EVP_PKEY_get_int_param(key, OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &is_explicit) == 1 && is_explicit)
        return "has explicit curve parameters instead of a named curve";
    if (!is_supported_key(key))
        return "has an unsupported key type, curve or key size";
    if (ASN1_STRING_type(X509_get0_serialNumber(ca)) == V_ASN1_NEG_INTEGER)
        return "has a negative serial number";
    if ((X509_get_extension_flags(ca) & (EXFLAG_INVALID | EXFLAG_CRITICAL)) != 0)
        return "has a duplicate, invalid or unknown critical extension";
    if (X509_get_version(ca) != X509_VERSION_1 && X509_check_ca(ca) != 1)
        return "lacks the basic constraint CA:TRUE or the key usage keyCertSign";
    return NULL;
}

/* etcd parses every PEM block as a certificate, whatever its label. */
const char *pki_bundle_problem(const char *bundle, const char *accepted, int *out_position)
{
    BIO *in = pem_open(bundle, strlen(bundle));
    const char *problem = NULL;
    char *label, *headers;
    unsigned char *der;
    long length;

    *out_position = 0;
    while (problem == NULL && in != NULL && PEM_read_bio(in, &label, &headers, &der, &length) == 1) {
        const unsigned char *end = der;
        X509 *ca = d2i_X509(NULL, &end, length);
        if (!contains(accepted, ca))
            problem = ca_problem(end == der + length ? ca : NULL);
        ++*out_position;
        X509_free(ca);
        OPENSSL_free(label);
        OPENSSL_free(headers);
        OPENSSL_clear_free(der, (size_t)length);
    }
    BIO_free(in);
    return problem;
}
