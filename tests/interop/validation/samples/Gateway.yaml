spec:
  selector: { istio: ingressgateway }
  servers:
    - port: { number: 80, name: http, protocol: HTTP }
      hosts: [api.example.com, "*.example.org"]
      tls: { httpsRedirect: true }
    - port: { number: 443, name: https, protocol: HTTPS }
      hosts: [shop/api.example.com, ./www.example.com, "*/*.example.net"]
      tls: { mode: SIMPLE, credentialName: api-cert }
---
spec:
  selector: { istio: ingressgateway }
  servers:
    - port: { number: 443, name: tls, protocol: TLS }
      hosts: ["*"]
      tls: { mode: PASSTHROUGH }
---
spec:
  selector: { istio: eastwestgateway }
  servers:
    - port: { number: 15443, name: tls, protocol: TLS }
      hosts: ["*.local"]
      tls: { mode: AUTO_PASSTHROUGH }
---
spec:
  servers:
    - port: { number: 443, name: https, protocol: HTTPS }
      bind: 10.0.0.1
      name: files
      hosts: [a.example.com]
      tls:
        mode: MUTUAL
        serverCertificate: /etc/certs/server.pem
        privateKey: /etc/certs/key.pem
        caCertificates: /etc/certs/ca.pem
        caCrl: /etc/certs/crl.pem
        subjectAltNames: [client.example.com]
        minProtocolVersion: TLSV1_2
        maxProtocolVersion: TLSV1_3
        cipherSuites: [ECDHE-RSA-AES256-GCM-SHA384, ECDHE-ECDSA-AES128-GCM-SHA256]
        verifyCertificateSpki: [abc]
        verifyCertificateHash: [abc]
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 8443, name: https-two, protocol: HTTPS }
      hosts: [two.example.com]
      tls:
        mode: OPTIONAL_MUTUAL
        caCertificates: /etc/certs/ca.pem
        tlsCertificates:
          - { serverCertificate: /rsa.pem, privateKey: /rsa.key }
          - { serverCertificate: /ecdsa.pem, privateKey: /ecdsa.key }
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 8443, name: https-three, protocol: HTTPS }
      hosts: [three.example.com]
      tls:
        mode: SIMPLE
        tlsCertificates:
          - { serverCertificate: /rsa.pem, privateKey: /rsa.key }
          - { serverCertificate: /ecdsa.pem, privateKey: /ecdsa.key }
          - { serverCertificate: /more.pem, privateKey: /more.key }
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: https-names, protocol: HTTPS }
      hosts: [names.example.com]
      tls: { mode: MUTUAL, credentialNames: [rsa, ecdsa], caCertCredentialName: clients }
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: https-mesh, protocol: HTTPS }
      hosts: ["*.example.com"]
      tls: { mode: ISTIO_MUTUAL, minProtocolVersion: TLSV1_3 }
    - port: { number: 3306, name: mysql, protocol: MYSQL }
      bind: "::"
      hosts: [10.0.0.1]
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 0, name: socket, protocol: HTTP2 }
      bind: unix:///var/run/gate.sock
      hosts: [socket.example.com]
    - port: { number: 0, name: abstract, protocol: GRPC }
      bind: unix://@gate
      hosts: [socket.example.com]
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: https-old, protocol: HTTPS }
      hosts: [old.example.com]
      tls:
        {
          mode: SIMPLE,
          credentialName: old,
          minProtocolVersion: TLSV1_0,
          maxProtocolVersion: TLSV1_1,
        }
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: https-old, protocol: HTTPS }
      hosts: [old.example.com]
      tls:
        mode: SIMPLE
        credentialName: old
        minProtocolVersion: TLSV1_1
        cipherSuites: [AES128-SHA, ALL, "@STRENGTH", "-AES256-SHA", ""]
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: https-odd, protocol: HTTPS }
      hosts: [odd.example.com]
      tls:
        {
          mode: SIMPLE,
          credentialName: odd,
          cipherSuites: [RC4-SHA, AES128-SHA, AES128-SHA, ALL, ALL],
        }
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: tls-pass, protocol: TLS }
      hosts: [pass.example.com]
      tls: { mode: PASSTHROUGH, credentialName: pass, httpsRedirect: true }
---
spec:
  selector: { app: gate }
  servers:
    - port: { number: 443, name: https, protocol: HTTPS }
      hosts: [alpn.example.com]
      tls: { mode: SIMPLE, credentialName: alpn, alpnProtocols: [h2, http/1.1] }
---
spec:
  selector: { app: gate }
  servers:
    - {
        port: { number: 80, name: web, protocol: GRPC-Web },
        hosts: ["*/*"],
        defaultEndpoint: "127.0.0.1:1",
      }
    - { port: { number: 81, name: proxy, protocol: HTTP_PROXY }, hosts: ["./*"] }
    - { port: { number: 82, name: mongo, protocol: MONGO }, hosts: [mongo.example.com.] }
    - { port: { number: 83, name: redis, protocol: REDIS }, hosts: [redis.example.com] }
    - { port: { number: 84, name: tcp, protocol: TCP }, hosts: [tcp.example.com] }
    - { port: { number: 85, name: udp, protocol: UDP }, hosts: [udp.example.com] }
