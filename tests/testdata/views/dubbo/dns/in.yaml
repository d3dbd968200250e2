# DNS names are resolved for Dubbo, which accepts only IP addresses.
services:
  - name: by-name
    ports: [50051/GRPC]
    endpoints: [a.example.com, b.example.com]
  - name: host-itself
    hosts: [one.example.com, two.example.com]
    ports: [50051/GRPC]
    resolution: DNS
  - name: passed-on
    hosts: ["*.example.com"]
    ports: [50051/GRPC]
    resolution: NONE
addresses:
  a.example.com: [192.0.2.1, 192.0.2.2]
  one.example.com: [192.0.2.3]
