# A service without endpoints gets an empty assignment, or clients would keep their old endpoints.
services:
  - name: empty
    hosts: [empty.example.com]
    ports: [443/GRPC]
    endpoints: []
