apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: { name: payments, namespace: shop }
spec:
  hosts: [payments.example.com]
  resolution: STATIC
  ports:
    # Applications send plaintext to port 80, and the proxy originates TLS.
    - { number: 80, name: http, protocol: HTTP, targetPort: 443 }
    # Without this port, applications that call https:// would fail.
    - { number: 443, name: https, protocol: HTTPS }
  endpoints: [{ address: 192.0.2.21, ports: { http: 443, https: 443 } }]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: payments, namespace: shop }
spec:
  host: payments.example.com
  trafficPolicy:
    portLevelSettings:
      - port: { number: 80 }
        tls:
          mode: SIMPLE
          sni: payments.example.com
          caCertificates: /etc/ssl/certs/ca-certificates.crt
          subjectAltNames: [payments.example.com]
