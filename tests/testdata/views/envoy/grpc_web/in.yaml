# gRPC-Web is translated to gRPC.
services:
  - name: orders
    ports: [80/GRPC-WEB]
    endpoints: [192.0.2.1]
