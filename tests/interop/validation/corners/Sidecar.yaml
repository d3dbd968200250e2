spec: {}
---
spec: { workloadSelector: { labels: { a: b } } }
---
spec: { workloadSelector: { labels: { a: "*" } }, egress: [{ hosts: [./*] }] }
---
spec: { ingress: [{}] }
---
spec: { ingress: [{ port: {} }] }
---
spec: { ingress: [{ port: { number: 80, protocol: x, name: a_b, targetPort: 80 } }] }
---
spec: { ingress: [{ port: { number: 80 } }, { port: { number: 80 }, bind: 10.0.0.1 }] }
---
spec: { ingress: [{ port: { number: 80 }, bind: a.com }] }
---
spec: { ingress: [{ port: { number: 80 }, bind: "unix:///a" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "127.0.0.1" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "10.0.0.1:80" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "[127.0.0.1]:+080" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "[]:80" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "::1:80" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "[::1]80" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: ":" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: ":-80" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: ":99999999999999999999" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: ":00000000000000000000000080" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: ":8_0" }] }
---
spec: { ingress: [{ port: { number: 80 }, defaultEndpoint: "unix://a" }] }
---
spec: { ingress: [{ port: { number: 443, protocol: HTTPS }, tls: { mode: ISTIO_MUTUAL } }] }
---
spec: { ingress: [{ port: { number: 443, protocol: HTTPS }, tls: { mode: AUTO_PASSTHROUGH } }] }
---
spec: { ingress: [{ port: { number: 443, protocol: HTTP }, tls: {} }] }
---
spec: { ingress: [{ port: { number: 443, protocol: TLS }, tls: { httpsRedirect: true } }] }
---
spec: { ingress: [{ port: { number: 443, protocol: TLS }, tls: { subjectAltNames: [a] } }] }
---
spec: { ingress: [{ port: { number: 443, protocol: TLS }, tls: { credentialName: a } }] }
---
spec: { ingress: [{ port: { number: 443, protocol: TLS }, tls: { credentialNames: [a] } }] }
---
spec:
  ingress:
    - port: { number: 443, protocol: TLS }
      tls:
        {
          mode: SIMPLE,
          tlsCertificates: [{}, {}, {}],
          credentialName: a,
          serverCertificate: /a,
          caCrl: /a,
        }
---
spec:
  ingress:
    - port: { number: 443, protocol: TLS }
      tls: { serverCertificate: /a, privateKey: /a }
---
spec: { ingress: [{ port: { number: 443, protocol: TLS }, tls: { mode: SIMPLE, caCrl: /a } }] }
---
spec: { ingress: [{ port: { number: 443, protocol: TLS }, tls: { mode: MUTUAL } }] }
---
spec:
  {
    ingress: [
      {
        port: { number: 443, protocol: TLS },
        tls: { mode: PASSTHROUGH, caCrl: /a, credentialName: a },
      },
    ],
  }
---
spec:
  {
    ingress: [{ port: { number: 443, protocol: TLS }, tls: { cipherSuites: [RC4-SHA, ALL, ALL] } }],
  }
---
spec:
  ingress:
    - port: { number: 443, protocol: TLS }
      tls:
        mode: SIMPLE
        tlsCertificates:
          - { serverCertificate: /a, privateKey: /a }
          - { serverCertificate: /b, privateKey: /b }
          - { serverCertificate: /c, privateKey: /c }
---
spec: { ingress: [{ port: { number: 80 }, connectionPool: {} }] }
---
spec: { inboundConnectionPool: { http: { h2UpgradePolicy: UPGRADE, useClientProtocol: true } } }
---
spec:
  {
    inboundConnectionPool: { http: { maxConcurrentStreams: -1, http2KeepAlive: { interval: 0s } } },
  }
---
spec: { egress: [{}] }
---
spec: { egress: [{ hosts: [./*] }, { hosts: [./*] }] }
---
spec: { egress: [{ hosts: [a.com] }] }
---
spec: { egress: [{ hosts: [/a.com] }] }
---
spec: { egress: [{ hosts: [a/] }] }
---
spec: { egress: [{ hosts: [a_b/a.com] }] }
---
spec: { egress: [{ hosts: [~~a/a.com] }] }
---
spec: { egress: [{ hosts: [~/a] }] }
---
spec: { egress: [{ hosts: [a/*a.com] }] }
---
spec: { egress: [{ hosts: [a/10.0.0.1] }] }
---
spec: { egress: [{ hosts: [./a.com, shop/a.com] }] }
---
spec: { egress: [{ hosts: [./*, shop/a.com] }] }
---
spec: { egress: [{ port: { targetPort: 80 }, hosts: [./*] }] }
---
spec: { egress: [{ port: { number: 80 }, bind: "unix:///a", hosts: [./*] }] }
---
spec: { egress: [{ port: { protocol: HTTP }, bind: "unix://a", hosts: [./*] }] }
---
spec: { egress: [{ port: { name: a_b }, bind: "unix:///a", captureMode: IPTABLES, hosts: [./*] }] }
---
spec: { egress: [{ port: { number: 80 }, hosts: [./*] }, { port: { number: 80 }, hosts: [./*] }] }
---
spec:
  egress:
    [
      { port: {}, bind: "unix:///a", hosts: [./*] },
      { port: {}, bind: "unix:///a", hosts: [./*] },
    ]
---
spec: { egress: [{ port: { number: 65536 }, hosts: [./*] }] }
---
spec: { outboundTrafficPolicy: { mode: 3 } }
---
spec: { outboundTrafficPolicy: { mode: 2 } }
---
spec: { outboundTrafficPolicy: { egressProxy: { host: a, port: { number: 1 } } } }
---
spec: { outboundTrafficPolicy: { mode: ALLOW_ANY, egressProxy: {} } }
---
spec:
  {
    outboundTrafficPolicy: {
      mode: ALLOW_ANY,
      egressProxy: { host: "*.a.com", port: { number: 1 } },
    },
  }
---
spec:
  outboundTrafficPolicy:
    mode: ALLOW_ANY
    egressProxy: { host: a.com, subset: a_b, port: { number: 0 } }
---
metadata: { annotations: { istio.io/dry-run: "true" } }
spec: { egress: [{ hosts: [./*] }] }
---
metadata: { annotations: { internal.istio.io/webhook-always-reject: "" } }
spec: { egress: [{ hosts: [./*] }] }
---
spec:
  workloadSelector: { labels: { app: a } }
  ingress:
    - port: { number: 443, name: a, protocol: HTTPS }
      defaultEndpoint: 127.0.0.1:8080
      tls: { mode: SIMPLE, serverCertificate: /a, privateKey: /b, alpnProtocols: [""] }
