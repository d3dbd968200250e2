# A port without a protocol is TCP, and a split applies to it too.
services:
  - name: orders
    hosts: [orders.example.com]
    ports: [9000]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    split: { v1: 1, v2: 3 }
