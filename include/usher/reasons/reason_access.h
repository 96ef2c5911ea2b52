/* 8xx: why the agent cannot access a running cluster. None of these is a quorum loss. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_ACCESS(X)                                                                                        \
    X(800, ACCESS_NO_USER, "no-user", "J15", "etcd requires authentication, but the agent has no credentials",         \
      "set --user and --password-file (chart: auth.enabled, auth.user and auth.existingSecret) to an etcd user with "  \
      "the root role; without one the agent cannot add, promote or remove members. If you are turning authentication " \
      "off, run `etcdctl auth disable` as root once no agent has --enable-auth (docs/tls.md)")                         \
    X(801, ACCESS_LOGIN, "login-refused", "J15", "the agent could not authenticate to etcd",                           \
      "check etcd's error. If it rejects the credentials, correct --user or --password-file (chart: auth.user, or "    \
      "the password's Secret). If the password is lost, save a volume, because the backups have stopped, and "         \
      "restore that with --reset-root-password (docs/security.md#if-roots-password-is-lost)")                          \
    X(802, ACCESS_NOT_ROOT, "not-root", "J15",                                                                         \
      "the agent's etcd user lacks the root role, so it cannot add, promote or remove members",                        \
      "run `etcdctl user grant-role USER root`, or set --user (chart: auth.user) to a user with that role")            \
    X(803, ACCESS_THEIR_CERTIFICATE, "etcd-is-not-trusted", "J15",                                                     \
      "the agent cannot verify etcd's server certificate",                                                             \
      "if etcd runs with --auto-tls, its certificate is self-signed and has no CA: give it one from a CA "             \
      "(docs/tls.md). Otherwise set --cacert (chart: ca.crt of tls.client's Secret, or tls.caBundle) to the CA that "  \
      "signed etcd's server certificate, and check that the certificate includes the host name or IP address in the "  \
      "URL. The TLS alert \"internal error\" means that etcd cannot load its certificate and key: correct them "       \
      "before you restart it")                                                                                         \
    X(804, ACCESS_OUR_CERTIFICATE, "we-are-not-trusted", "J15", "etcd rejects the agent's client certificate",         \
      "set --cert and --key (chart: tls.usher.existingSecret) to a certificate signed by a CA in etcd's "              \
      "--trusted-ca-file, which etcd reads only at startup. If you replaced the CA: restore the previous "             \
      "certificates, put both CAs in that file, restart the members one at a time, and only then replace the "         \
      "certificates")                                                                                                  \
    X(805, ACCESS_NO_GATEWAY, "no-gateway", "J15", "this port serves neither etcd's gRPC API nor its JSON gateway",    \
      "check that the URL points to etcd's client port. If a proxy is in between, it must forward HTTP/2, or etcd "    \
      "must run with --enable-grpc-gateway")                                                                           \
    X(806, ACCESS_COMMON_NAME, "common-name", "J15",                                                                   \
      "with authentication enabled, etcd's JSON gateway rejects client certificates with a CN",                        \
      "let the proxy in front of etcd forward HTTP/2, so that the agent can use gRPC. Or set --cert to a certificate " \
      "without a common name (CN), and set --user")                                                                    \
    X(807, ACCESS_WANTS_TLS, "wants-tls", "J15", "etcd requires TLS, but the configured URL uses http",                \
      "change the URL to https and set --cacert (chart: tls.client). If etcd requires client certificates, also set "  \
      "--cert and --key (chart: tls.usher.existingSecret)")                                                            \
    X(808, ACCESS_WITHOUT_TLS, "speaks-no-tls", "J15", "etcd does not serve TLS, but the configured URL uses https",   \
      "change the URL to http, or enable TLS on etcd's client URLs (docs/tls.md)")                                     \
    X(809, ACCESS_OUT_OF_TIME, "certificate-out-of-time", "J15", "a TLS certificate has expired or is not yet valid",  \
      "renew the certificate. If its dates are correct, correct this machine's clock")                                 \
    X(810, ACCESS_PROXY, "grpc-proxy", "J15",                                                                          \
      "this endpoint is an etcd gRPC proxy, which does not report the cluster's members",                              \
      "set --endpoints to the client URLs of the members themselves")                                                  \
    X(811, ACCESS_TLS_FILES, "tls-files-unusable", "J15",                                                              \
      "the agent cannot load its client certificate, key or CA file",                                                  \
      "check that --cert, --key and --cacert (chart: the Secrets named under tls) are PEM files (not UTF-16) that "    \
      "the agent can read, and that the key matches the certificate and has no passphrase")
