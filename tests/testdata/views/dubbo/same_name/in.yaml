# An application name maps to one service, preferring the namespace in `defaults`.
services:
  - { name: orders, ports: [50051/GRPC], endpoints: [192.0.2.1] }
  - { name: orders, namespace: another, ports: [50051/GRPC], endpoints: [192.0.2.2] }
  - { name: billing, ports: [50051/GRPC], endpoints: [192.0.2.3], aliases: [orders.another] }
