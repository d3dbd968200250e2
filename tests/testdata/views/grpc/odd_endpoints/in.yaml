# Unsupported endpoints are omitted with a finding. Two spellings of an address count once.
services:
  - name: socket
    hosts: [socket.example.com]
    ports: [443/GRPC]
    endpoints: ["unix:///run/orders.sock"]
    resolution: STATIC
  - name: twice
    hosts: [twice.example.com]
    ports: [443/GRPC]
    endpoints: ["2001:db8::1", "2001:DB8:0:0::1", 192.0.2.1, 192.0.2.1]
  - name: other-port
    hosts: [other-port.example.com]
    ports: [{ name: a, number: 1, protocol: GRPC }, { name: b, number: 2, protocol: GRPC }]
    endpoints: [{ address: 192.0.2.1, ports: { a: 7001 } }, { address: 192.0.2.2, ports: { b: 7002 } }]
