# Without a gRPC port, the first port is the default. UDP ports are ignored.
services:
  - name: mixed
    hosts: [mixed.example.com]
    ports: [53/UDP, 8080/HTTP, 9090]
    endpoints: [192.0.2.1]
  - name: datagrams
    hosts: [datagrams.example.com]
    ports: [53/UDP]
    endpoints: [192.0.2.1]
