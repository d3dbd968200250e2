spec: {}
---
spec: { servers: [{}] }
---
metadata: { name: gate.example.com }
spec: { servers: [{ port: { number: 80, name: http, protocol: HTTP }, hosts: ["*"] }] }
---
metadata: { name: Gate, annotations: { internal.istio.io/gateway-semantics: other } }
spec: { servers: [{ port: { number: 80, name: http, protocol: HTTP }, hosts: [~/a.example.com] }] }
---
metadata: { annotations: { istio.io/dry-run: "false" } }
spec: { servers: [{ port: { number: 80, name: http, protocol: HTTP }, hosts: ["*"] }] }
---
metadata: { annotations: { internal.istio.io/parents: a } }
spec: { servers: [{ port: { number: 80, name: http, protocol: HTTP }, hosts: ["*"] }] }
---
spec: { servers: [{ port: {}, hosts: [""] }] }
---
spec:
  {
    servers: [{ port: { number: 80, name: a, protocol: HTTP, targetPort: 8080 }, hosts: ["*"] }],
  }
---
spec:
  servers:
    - { port: { number: 80, name: a, protocol: HTTP }, hosts: [a] }
    - {
        port: { number: 81, name: a, protocol: HTTP },
        hosts: ["*a.com", "::1", "/a.com", "a/", "a/b/c.com"],
      }
---
spec:
  servers:
    - {
        port: { number: 80, name: a, protocol: HTTP },
        hosts: [~/a.com, "a b/a.com", 10.0.0.1, shop/10.0.0.1],
      }
---
spec: { servers: [{ port: { number: 80, name: a, protocol: HTTP }, hosts: ["fe80::1%a.b"] }] }
---
spec: { servers: [{ port: { number: 80, name: a, protocol: HTTP }, hosts: [shop/10.0.0.1] }] }
---
spec: { servers: [{ port: { number: 443, name: a, protocol: HTTPS }, hosts: ["*"] }] }
---
spec:
  {
    servers: [
      { port: { number: 80, name: a, protocol: HTTP }, hosts: ["*"], tls: { mode: SIMPLE } },
    ],
  }
---
spec:
  {
    servers: [
      { port: { number: 80, name: a, protocol: HTTP }, hosts: ["*"], tls: { privateKey: /a } },
    ],
  }
---
spec:
  servers:
    - { port: { number: 80, name: a, protocol: HTTP }, hosts: ["*"], tls: { credentialName: a } }
---
spec: { servers: [{ port: { number: 80, name: a, protocol: TCP }, hosts: ["*"], tls: {} }] }
---
spec: { servers: [{ port: { number: 80, name: a, protocol: HTTP }, hosts: ["*"], bind: a.com }] }
---
spec:
  {
    servers: [{ port: { number: 80, name: a, protocol: HTTP }, hosts: ["*"], bind: "unix:///a" }],
  }
---
spec:
  {
    servers: [{ port: { number: 0, name: a, protocol: HTTP }, hosts: ["*"], bind: "unix://a" }],
  }
---
spec:
  {
    servers: [{ port: { number: 0, name: a, protocol: HTTPS }, hosts: ["*"], bind: "unix:///a" }],
  }
---
spec: { servers: [{ port: { number: 0, name: a, protocol: HTTP }, hosts: ["*"] }] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls:
        mode: ISTIO_MUTUAL
        serverCertificate: /a
        privateKey: /a
        caCertificates: /a
        credentialName: a
        credentialNames: [a]
        tlsCertificates: [{}]
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: ISTIO_MUTUAL, caCrl: /a }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, credentialNames: [a] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, caCrl: /a }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: PASSTHROUGH, credentialName: a, caCrl: /a }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, serverCertificate: /a, privateKey: /a, caCrl: /a }
---
spec:
  servers:
    - { port: { number: 443, name: a, protocol: HTTPS }, hosts: ["*"], tls: { mode: SIMPLE } }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: MUTUAL, serverCertificate: /a, privateKey: /a }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls:
        {
          mode: SIMPLE,
          tlsCertificates: [{ serverCertificate: /a }],
          privateKey: /a,
          serverCertificate: /a,
        }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: 99, caCrl: /a }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { credentialName: a, cipherSuites: ["\u05D0x"] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, cipherSuites: ["\u05D0x", "üx"] }
---
metadata:
  name: gate.example.com
  annotations: { internal.istio.io/gateway-semantics: gateway }
spec:
  selector: { app: gate }
  servers:
    - { port: { number: 80, name: http, protocol: HTTP }, hosts: [~/nothing.example.com] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, alpnProtocols: ["h2,http/1.1"] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, alpnProtocols: [""] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, alpnProtocols: [h2, h2] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, alpnProtocols: ["${x*255}"] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: SIMPLE, credentialName: a, alpnProtocols: ["${x*256}"] }
---
spec:
  servers:
    - port: { number: 443, name: a, protocol: HTTPS }
      hosts: ["*"]
      tls: { mode: PASSTHROUGH, alpnProtocols: [h2] }
