/* The fixture for the tests of the Kubernetes API client: a service account directory, a TLS server (fake_tls.h), and
 * helpers that make one call. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_tls.h"
#include "scratch.h"
#include "usher/client/kube/kube_client.h"

enum { LONG_MS = 60000 };

#define TOKEN "eyJ-first.token"
#define PATH "/api/v1/namespaces/ns/pods/etcd-0"
#define STATUS_OF(reason, kind, name)                                                                                  \
    "{\"kind\":\"Status\",\"message\":\"in the server's words\",\"reason\":\"" reason                                  \
    "\",\"details\":{\"name\":\"" name "\",\"kind\":\"" kind "\"}}"

/* The tests share these. Each test initializes them again. */
extern struct fake_tls tls;
extern struct settings settings;
extern struct kube_client client;
extern const char *folder;

int kube_bench_set_up(void **state); /* pod etcd-0 in namespace ns, token TOKEN */
void write_token(const char *token);
void begin_as(const char *address, const struct fake_tls_reply *replies, size_t count);
void end(void);

#define SAY(code, text)                                                                                                \
    {                                                                                                                  \
        .status = (code), .body = (text)                                                                               \
    }
#define SAY_AND(code, text, ...)                                                                                       \
    {                                                                                                                  \
        .status = (code), .body = (text), __VA_ARGS__                                                                  \
    }

#define BEGIN(...)                                                                                                     \
    const struct fake_tls_reply replies[] = {__VA_ARGS__};                                                             \
    (void)state;                                                                                                       \
    begin_as("127.0.0.1", replies, sizeof replies / sizeof replies[0])

struct asked {
    bool is_good, is_missing;
    long status;
    int64_t took_ms;
    char problem[sizeof((struct usher_error *)NULL)->text];
    char kind[64];
};

struct asked ask(const char *method, const char *path, const char *body, int limit_ms);
struct asked get(void);
int requests(void);
