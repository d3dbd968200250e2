# A TCP port without addresses belongs to one service, the first by key.
services:
  - name: db
    ports: [5432/TCP, 27017/MONGO]
    endpoints: [192.0.2.1]
  - name: other-db
    ports: [5432/TCP]
    endpoints: [192.0.2.2]
