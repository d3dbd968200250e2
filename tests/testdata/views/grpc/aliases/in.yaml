# Aliases are dialled like hosts. A full host takes precedence over another service's alias.
services:
  - name: orders
    namespace: shop
    hosts: [orders.shop.example.com, sales.example.com]
    ports: [443/GRPC]
    endpoints: [192.0.2.1]
    aliases: [orders, stock.example.com]
  - name: stock
    namespace: shop
    hosts: [stock.example.com]
    ports: [443/GRPC]
    endpoints: [192.0.2.2]
