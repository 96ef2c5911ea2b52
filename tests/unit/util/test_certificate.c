/* Reading etcd's certificate: its hosts, extended key usages and validity period. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "scratch.h"
#include "usher/util/bounded_text.h"
#include "usher/util/certificate.h"
#include "usher/util/utc_time.h"

enum { DAY_S = 24 * 3600 };

static void extend(X509 *certificate, int kind, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, kind, value);

    assert_non_null(extension);
    assert_int_equal(X509_add_ext(certificate, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

/* The times are in seconds from now. `uses` may be NULL. */
static void write_certificate(const char *path, const char *uses, long from_s, long until_s)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    FILE *file = fopen(path, "w");

    assert_true(key != NULL && certificate != NULL && file != NULL);
    X509_set_version(certificate, 2);
    X509_gmtime_adj(X509_getm_notBefore(certificate), from_s);
    X509_gmtime_adj(X509_getm_notAfter(certificate), until_s);
    X509_set_pubkey(certificate, key);
    extend(certificate, NID_subject_alt_name, "DNS:etcd-0.example,IP:10.0.0.1");
    if (uses != NULL)
        extend(certificate, NID_ext_key_usage, uses);
    assert_true(X509_sign(certificate, key, EVP_sha256()) > 0);
    assert_int_equal(PEM_write_X509(file, certificate), 1);
    fclose(file);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

static void key_usages_and_hosts_are_read(void **state)
{
    static const struct {
        const char *uses, *host;
        enum tri serves, holds_host;
    } rows[] = {
        {"serverAuth,clientAuth", "10.0.0.1", TRI_YES, TRI_YES},    {"serverAuth", "10.0.0.2", TRI_YES, TRI_NO},
        {"clientAuth", "etcd-0.example", TRI_NO, TRI_YES}, /* like kubeadm's healthcheck-client.crt */
        {"anyExtendedKeyUsage", "etcd-1.example", TRI_YES, TRI_NO}, {NULL, "", TRI_YES, TRI_UNKNOWN},
    };
    const char *path = scratch_path("%s/etcd.crt", (const char *)*state);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct certificate_facts facts;
        write_certificate(path, rows[i].uses, 0, 10 * DAY_S);
        certificate_read(path, rows[i].host, &facts);
        assert_int_equal(facts.state, CERTIFICATE_READ);
        assert_int_equal(facts.serves, rows[i].serves);
        assert_int_equal(facts.holds_host, rows[i].holds_host);
        assert_in_range(facts.left_s, 9 * 24 * 3600, 10 * 24 * 3600);
    }
}

/* The message gives both the certificate's date and the local time, because either may be wrong. */
static void an_invalid_period_is_reported_with_dates(void **state)
{
    static const struct {
        long from_s, until_s;
        const char *message; /* NULL: it is valid */
    } rows[] = {{-10 * DAY_S, DAY_S, NULL},
                {-10 * DAY_S, -DAY_S, "it expired on "},
                {DAY_S, 10 * DAY_S, "it is not valid before "}};
    const char *path = scratch_path("%s/etcd.crt", (const char *)*state);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct certificate_facts facts;
        char text[CERTIFICATE_DATES_BYTES] = "", date[UTC_TIME_BYTES], expected[128];
        write_certificate(path, NULL, rows[i].from_s, rows[i].until_s);
        certificate_read(path, "", &facts);
        assert_int_equal(certificate_is_valid_now(&facts.times, "it", text), rows[i].message == NULL);
        assert_int_equal(facts.left_s > 0, rows[i].message == NULL);
        if (rows[i].message == NULL)
            continue;
        utc_time_text(rows[i].from_s > 0 ? facts.times.from_s : facts.times.until_s, UTC_MINUTES, date);
        snprintf(expected, sizeof expected, "%s%s (it is now 2", rows[i].message, date);
        assert_ptr_equal(strstr(text, expected), text);
    }
}

/* The warning starts two weeks before expiry. A short-lived certificate is renewed often, so it starts only in the last
 * tenth of its lifetime. */
static void the_warning_starts_shortly_before_expiry(void **state)
{
    (void)state;
    assert_int_equal(certificate_warn_from_s(&(struct certificate_times){.until_s = 365 * DAY_S}), 351 * DAY_S);
    assert_int_equal(certificate_warn_from_s(&(struct certificate_times){.until_s = 90 * DAY_S}), 81 * DAY_S);
    assert_int_equal(certificate_warn_from_s(&(struct certificate_times){.until_s = DAY_S}), DAY_S - DAY_S / 10);
    assert_int_equal(certificate_warn_from_s(&(struct certificate_times){.until_s = 0}), 0);
}

static void a_missing_or_invalid_file_is_unreadable(void **state)
{
    const char *path = scratch_path("%s/etcd.key", (const char *)*state);
    struct certificate_facts facts;

    certificate_read(path, "", &facts);
    assert_int_equal(facts.state, CERTIFICATE_UNREADABLE);
    scratch_write(path, "no certificate", 14);
    certificate_read(path, "", &facts);
    assert_int_equal(facts.state, CERTIFICATE_UNREADABLE);
    assert_string_equal(facts.problem, "no PEM certificate found");
    assert_int_equal(facts.serves, TRI_UNKNOWN);
}

/* Appends a certificate without key identifiers. Its issuer is always "ca", and it is a CA if it has that subject. */
static void append_signed(const char *path, const char *subject, EVP_PKEY *key, EVP_PKEY *signer, long days)
{
    X509 *certificate = X509_new();
    FILE *file = fopen(path, "a");

    assert_true(certificate != NULL && file != NULL);
    X509_set_version(certificate, 2);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -DAY_S);
    X509_gmtime_adj(X509_getm_notAfter(certificate), days * DAY_S);
    X509_set_pubkey(certificate, key);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "O", MBSTRING_ASC, (const unsigned char *)subject,
                               -1, -1, 0);
    X509_NAME_add_entry_by_txt(X509_get_issuer_name(certificate), "O", MBSTRING_ASC, (const unsigned char *)"ca", -1,
                               -1, 0);
    extend(certificate, NID_basic_constraints, strcmp(subject, "ca") == 0 ? "CA:TRUE" : "CA:FALSE");
    assert_true(X509_sign(certificate, signer, EVP_sha256()) > 0);
    assert_int_equal(PEM_write_X509(file, certificate), 1);
    fclose(file);
    X509_free(certificate);
}

static void the_issuer_is_the_ca_that_signed_among_those_with_its_subject(void **state)
{
    enum { TRUSTED = 2 };
    EVP_PKEY *keys[] = {EVP_EC_gen("P-256"), EVP_EC_gen("P-256"), EVP_EC_gen("P-256")}, *own = EVP_EC_gen("P-256");
    const char *folder = *state;

    for (int i = 0; i < TRUSTED; i++)
        append_signed(scratch_path("%s/ca.crt", folder), "ca", keys[i], keys[i], 10 + i);
    for (int i = 0; i <= TRUSTED; i++) {
        const char *path = scratch_path("%s/%d.crt", folder, i);
        struct certificate_times chain;
        append_signed(path, "etcd", own, keys[i], 90);
        chain = certificate_read_chain(path, scratch_path("%s/ca.crt", folder));
        assert_int_equal(chain.is_untrusted, i == TRUSTED);
        assert_int_equal((chain.until_s - chain.from_s) / DAY_S - 1, i == TRUSTED ? 90 : 10 + i);
        EVP_PKEY_free(keys[i]);
    }
    EVP_PKEY_free(own);
}

static void blank_lines_within_a_block_are_skipped(void **state)
{
    static const char *const line_ends[] = {"\n\n", "\r\n\r\n", "\n \t\n"};
    const char *path = scratch_path("%s/etcd.crt", (const char *)*state);

    for (size_t i = 0; i < sizeof line_ends / sizeof line_ends[0]; i++) {
        char line[128], text[4096] = "";
        struct certificate_facts facts;
        FILE *file;
        write_certificate(path, NULL, 0, DAY_S);
        file = fopen(path, "r");
        assert_non_null(file);
        while (fgets(line, sizeof line, file) != NULL)
            text_append(text, sizeof text, "", "%.*s%s", (int)strlen(line) - 1, line, line_ends[i]);
        fclose(file);
        scratch_write(path, text, strlen(text));
        certificate_read(path, "", &facts);
        assert_int_equal(facts.state, CERTIFICATE_READ);
        assert_int_equal(certificate_read_chain(path, "").until_s, facts.times.until_s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(key_usages_and_hosts_are_read, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(an_invalid_period_is_reported_with_dates, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(the_issuer_is_the_ca_that_signed_among_those_with_its_subject, scratch_make,
                                        scratch_remove),
        cmocka_unit_test_setup_teardown(blank_lines_within_a_block_are_skipped, scratch_make, scratch_remove),
        cmocka_unit_test(the_warning_starts_shortly_before_expiry),
        cmocka_unit_test_setup_teardown(a_missing_or_invalid_file_is_unreadable, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
