# Not served to Envoy: services exported to no namespace, UDP, and ports above 65535.
envoy: { portOffset: 10000, bind: "::1" }
services:
  - { name: hidden, ports: [80/HTTP], endpoints: [192.0.2.1], exportTo: ["~"] }
  - { name: own, ports: [80/HTTP, 53/UDP, 60000/TCP], endpoints: [192.0.2.2], exportTo: ["."] }
