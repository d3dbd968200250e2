# Clients resolve a single DNS name themselves. Pinnace resolves the addresses if there are several
# names, or several records of one family.
services:
  - name: itself
    hosts: [itself.example.com, other.example.com]
    ports: ["443:8443/GRPC"]
    aliases: [it]
  - name: one
    hosts: [one.example.com]
    ports: [443/GRPC]
    endpoints: [one.internal.example.com]
  - name: several
    hosts: [several.example.com]
    ports: [443/GRPC]
    endpoints: [a.example.com, b.example.com, unknown.example.com, 192.0.2.9]
  - name: draining
    hosts: [draining.example.com]
    ports: [443/GRPC]
    endpoints: [{ address: a.example.com, drain: true }]
  - name: pool
    hosts: [pool.example.com]
    ports: [443/GRPC]
    endpoints: [b.example.com]
  - name: dual-stack
    hosts: [dual.example.com]
    ports: [443/GRPC]
    endpoints: [a.example.com]
  - name: round-robin
    hosts: [turn.example.com]
    ports: [443/GRPC]
    resolution: DNS_ROUND_ROBIN
    endpoints: [b.example.com]
addresses:
  a.example.com: [192.0.2.1, "2001:db8::1"]
  b.example.com: [192.0.2.1, 192.0.2.2]
