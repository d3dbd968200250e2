# A service exported to no namespace is not served. subjectAltNames does not apply to Dubbo.
services:
  - { name: hidden, ports: [50051/GRPC], endpoints: [192.0.2.1], exportTo: ["~"] }
  - { name: verified, ports: [50051/GRPC], endpoints: [192.0.2.1], subjectAltNames: ["spiffe://example.com/ns/a/sa/b"] }
