protocol: mesh-config-incremental
transcripts:
  - title: sends everything to an empty sink, then changes and removals
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { means: [opened] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, means: [ack n1] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/c@1] }
      - server: { nonce: n2, changed: [shop/a@2, shop/c@1], removed: [shop/b], newVersion: true }

  - title: sends only the difference, even if empty, to a sink that reports versions
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@2] }
      - client: { versions: { shop/a: "1", shop/b: "1", shop/gone: "1" }, means: [opened] }
      - server: { nonce: n1, changed: [shop/b@2], removed: [shop/gone] }
      - client: { ack: n1 }
      - stream: new
      - client: { versions: { shop/a: "1", shop/b: "2" } }
      - server: { nonce: m1, changed: [] }

  - title: identifies the type by the nonce suffix, since no field names it
    steps:
      - state: { ServiceEntry: [shop/a@1], Gateway: [shop/a@1] }
      - client: { type: Gateway }
      - client: {}
      - server: { nonce: n1, type: Gateway, full: [shop/a@1] }
      - server: { nonce: n2, full: [shop/a@1] }
      - client: { ack: n2, means: [ack n2] }
      - client: { type: Gateway, ack: n1, means: [ack n1] }
      - state: { ServiceEntry: [], Gateway: [] }
      - server: { nonce: n3, removed: [shop/a] }
      - server: { nonce: n4, type: Gateway, removed: [shop/a] }

  - title: reopens the type on an empty nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { means: [opened] }
      - server: { nonce: n2, full: [shop/a@1] }
      - client: { ack: n1, means: [stale n1] }
      - client: { ack: n2, means: [ack n2] }

  - title: parks a NACKed resource and keeps sending others
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, changed: [shop/a@2] }
      - client: { nack: n2, means: ["nack n2: no (3) [shop/a]"] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n3, changed: [shop/b@1] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: { nonce: n4, changed: [shop/a@3] }

  - title: answers known and unknown types
    steps:
      - state: { ServiceEntry: [] }
      - client: { type: type.googleapis.com/istio.rbac.v1alpha1.ServiceRole }
      - client: {}
      - server: { nonce: n1, type: type.googleapis.com/istio.rbac.v1alpha1.ServiceRole, full: [] }
      - server: { nonce: n2, full: [] }
