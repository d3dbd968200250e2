spec:
  hosts: [socket.example.com]
  ports: [{ number: 80, name: http, protocol: HTTP }]
  resolution: STATIC
  endpoints: [{ address: "unix://run/orders" }]
---
spec:
  hosts: [a.example.com, b.example.com]
  ports: [{ number: 5432, name: tcp, protocol: TCP }]
  resolution: DNS
---
spec:
  hosts: ["*.example.com"]
  location: MESH_INTERNAL
  ports: [{ number: 80, name: http, protocol: HTTP }]
  resolution: DYNAMIC_DNS
---
spec:
  hosts: [db.example.com]
  ports: [{ number: 80, name: http, protocol: HTTP }]
  resolution: STATIC
  workloadSelector: { labels: { "": db } }
---
spec: { hosts: [wide.example.com], addresses: ["0.0.0.0"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["::"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["::ffff:0.0.0.0"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["0.0.0.0/32"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["0.0.0.0/31"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["0.1.2.3/8"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["10.0.0.0/8"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["10.0.0.0/7"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["::/64"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec: { hosts: [wide.example.com], addresses: ["::/128"], ports: [{ number: 80, name: a, protocol: HTTP }] }
---
spec:
  hosts: [wide.example.com]
  ports: [{ number: 80, name: a, protocol: HTTP }]
  resolution: DNS_ROUND_ROBIN
  endpoints: [{ address: b.example.com }, { address: c.example.com }]
