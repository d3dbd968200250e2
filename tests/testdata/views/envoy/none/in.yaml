# With resolution NONE, a connection goes to its original destination.
services:
  - name: net
    hosts: [net.example.com]
    addresses: [10.20.0.0/16]
    resolution: NONE
    ports: [5432/TCP, "5433:6543/TCP"]
  - name: all
    hosts: ["*.all.example.com"]
    resolution: NONE
    ports: [80/HTTP, 443/TLS]
