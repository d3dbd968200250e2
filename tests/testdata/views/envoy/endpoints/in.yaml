# Endpoint ports, Unix domain sockets, duplicate addresses and an empty endpoint list.
services:
  - name: orders
    ports: ["80:8080/HTTP", { name: admin, number: 81, protocol: HTTP }]
    endpoints:
      - { address: 192.0.2.1, ports: { http-80: 9080, admin: 9081 } }
      - { address: 192.0.2.2, ports: { admin: 9081 } }
      - { address: 192.0.2.3 }
      - { address: 192.0.2.3, weight: 7 }
  - name: socket
    ports: [82/HTTP]
    endpoints: ["unix:///run/a.sock"]
  - name: empty
    ports: [83/HTTP]
    endpoints: []
