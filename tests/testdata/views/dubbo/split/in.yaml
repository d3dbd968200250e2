# A split sends calls equally to the endpoints of its subsets. Other endpoints get none.
services:
  - name: hello-provider
    ports: ["80:50052/GRPC"]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
      - { address: 192.0.2.3, labels: { version: v3 } }
    split: { v1: 80, v2: 20 }
  - name: all-to-one
    ports: [50051/GRPC]
    endpoints:
      - { address: 192.0.2.1, labels: { color: blue } }
      - { address: 192.0.2.2, labels: { color: green } }
    subsets: { blue: { color: blue }, green: { color: green } }
    split: { green: 1 }
