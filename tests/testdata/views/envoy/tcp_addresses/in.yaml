# TCP is matched by address, and HTTP and TLS on those addresses by name. The longest prefix wins.
services:
  - name: net
    ports: [443/TCP]
    addresses: [10.0.0.0/8]
    endpoints: [192.0.2.1]
  - name: net-inner
    ports: [443/TCP]
    addresses: [10.1.2.3/16, "fd00::/8", 10.0.0.0/8]
    endpoints: [192.0.2.2]
  - name: rest
    ports: [443/TCP]
    endpoints: [192.0.2.3]
  - name: shop
    ports: [443/HTTP]
    addresses: [10.9.9.9, 10.0.0.0/8, 192.0.2.99]
    endpoints: [192.0.2.4]
  - name: web
    hosts: [web.example.com]
    ports: [443/TLS]
    addresses: [10.1.0.7]
    endpoints: [192.0.2.5]
