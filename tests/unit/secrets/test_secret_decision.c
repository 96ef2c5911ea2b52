/* The table of agent/secrets/rules/README.md, Generated Secrets. Each row is checked with every value of the facts that
 * it leaves open. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "secrets/rules/secret_decision.h"

enum {
    EXISTS = 1,
    LISTED = 2,
    COMPLETE = 4,
    CERTIFICATES = 8,
    TRUSTED = 16,
    RENEWAL = 32,
    CURRENT_CA = 64,
    COMBINATIONS = 128
};

static const struct row {
    const char *name;
    enum secret_kind kind;
    unsigned are_true, are_false;
    enum secret_action action;
} rows[] = {
    {"first password", SECRET_PASSWORD, 0, EXISTS | LISTED, SECRET_CREATE},
    {"deleted password", SECRET_PASSWORD, LISTED, EXISTS, SECRET_REFUSE_DELETED},
    {"Secret without a password", SECRET_PASSWORD, EXISTS, COMPLETE, SECRET_REFUSE_INCOMPLETE},
    {"existing password", SECRET_PASSWORD, EXISTS | COMPLETE, 0, SECRET_KEEP},
    {"first CA", SECRET_CA, 0, EXISTS | LISTED | CERTIFICATES, SECRET_CREATE},
    {"deleted CA", SECRET_CA, LISTED, EXISTS | CERTIFICATES, SECRET_REFUSE_DELETED},
    {"certificates without their CA", SECRET_CA, CERTIFICATES, EXISTS, SECRET_REFUSE_CA_MISSING},
    {"CA that is not in its own ca.crt", SECRET_CA, EXISTS, COMPLETE, SECRET_REFUSE_INCOMPLETE},
    {"CA that members do not trust", SECRET_CA, EXISTS | COMPLETE, TRUSTED, SECRET_REFUSE_UNTRUSTED},
    {"trusted CA", SECRET_CA, EXISTS | COMPLETE | TRUSTED, 0, SECRET_KEEP},
    {"missing certificate", SECRET_CERTIFICATE, 0, EXISTS, SECRET_CREATE},
    {"certificate whose ca.crt lacks the signer", SECRET_CERTIFICATE, EXISTS, TRUSTED, SECRET_REFUSE_UNTRUSTED},
    {"certificate that is due", SECRET_CERTIFICATE, EXISTS | TRUSTED | RENEWAL, 0, SECRET_RENEW},
    {"certificate with an outdated ca.crt", SECRET_CERTIFICATE, EXISTS | TRUSTED, RENEWAL | CURRENT_CA, SECRET_COPY_CA},
    {"current certificate", SECRET_CERTIFICATE, EXISTS | TRUSTED | CURRENT_CA, RENEWAL, SECRET_KEEP},
};

static void check(enum secret_kind kind, unsigned bits)
{
    const struct secret_facts facts = {.kind = kind,
                                       .exists = (bits & EXISTS) != 0,
                                       .is_listed = (bits & LISTED) != 0,
                                       .is_complete = (bits & COMPLETE) != 0,
                                       .has_certificates = (bits & CERTIFICATES) != 0,
                                       .is_signer_trusted = (bits & TRUSTED) != 0,
                                       .needs_renewal = (bits & RENEWAL) != 0,
                                       .has_current_ca = (bits & CURRENT_CA) != 0};
    size_t matches = 0;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct row *row = &rows[i];
        if (row->kind != kind || (bits & row->are_true) != row->are_true || (bits & row->are_false) != 0)
            continue;
        matches++;
        if (secret_decide(&facts) != row->action)
            fail_msg("%s, facts %#x: action %d, expected %d", row->name, bits, (int)secret_decide(&facts),
                     (int)row->action);
    }
    assert_int_equal(matches, 1);
}

static void every_combination_of_facts_follows_its_row(void **state)
{
    (void)state;
    for (unsigned bits = 0; bits < COMBINATIONS; bits++) {
        check(SECRET_PASSWORD, bits);
        check(SECRET_CA, bits);
        check(SECRET_CERTIFICATE, bits);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_combination_of_facts_follows_its_row)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
