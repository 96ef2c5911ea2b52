# For the first of the two upgrades that enable TLS and authentication on a running cluster (docs/tls.md). Pass it after your own values.
# The members get their certificates and the password, and still accept plaintext and anonymous clients.
tls:
  client: {keepPlaintext: true}
  peer: {keepPlaintext: true}
auth: {autoEnable: false}
