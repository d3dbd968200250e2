# A short name shared by several services goes to the default namespace, or else to the first key.
services:
  - { name: orders, namespace: shop, ports: [80/HTTP], endpoints: [192.0.2.1] }
  - { name: orders, ports: [80/HTTP], endpoints: [192.0.2.2] }
  - { name: stock, namespace: a, ports: [80/HTTP], endpoints: [192.0.2.3] }
  - { name: stock, namespace: b, ports: [80/HTTP], endpoints: [192.0.2.4], aliases: [orders] }
