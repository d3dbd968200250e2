# Unix domain sockets and duplicate addresses are omitted. A loopback address produces a finding.
services:
  - name: orders
    ports: [50051/GRPC]
    endpoints: [127.0.0.2, 192.0.2.1, 192.0.2.1]
  - name: socket
    ports: [50052/GRPC]
    endpoints: ["unix:///run/orders.sock"]
