# HTTP, TLS and TCP share a port. A client that sends nothing for a second is treated as TCP.
services:
  - { name: plain, ports: [9000/TCP], endpoints: [192.0.2.1] }
  - { name: web, ports: [9000/HTTP], endpoints: [192.0.2.2] }
  - { name: secure, hosts: [secure.example.com], ports: [9000/TLS], endpoints: [192.0.2.3] }
