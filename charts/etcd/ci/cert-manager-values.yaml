# Certificates from cert-manager.
tls:
  client: {enabled: true}
  peer: {enabled: true}
  certManager:
    enabled: true
    issuerRef: {name: ca}
    extraDnsNames: ["*.west.example.com"]
