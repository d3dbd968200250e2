# Draining endpoints keep their weight and get no new traffic, unless fewer than minHealthy would
# remain.
services:
  - name: half
    ports: [80/HTTP]
    endpoints: [{ address: 192.0.2.1, drain: true, weight: 5 }, 192.0.2.2]
    minHealthy: 0.5
  - name: too-many
    ports: [81/HTTP]
    endpoints: [{ address: 192.0.2.1, drain: true }, 192.0.2.2]
    minHealthy: 0.6
  - name: all
    ports: [82/HTTP]
    endpoints: [{ address: 192.0.2.1, drain: true }]
