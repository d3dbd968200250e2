protocol: mcp
transcripts:
  - title: sends the full state on request and after each change
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { node: "", means: [opened] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, means: [ack n1] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2], newVersion: true }

  - title: answers every collection, including unknown and empty ones
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { type: istio/config/v1alpha2/adapters }
      - client: { type: k8s/core/v1/nodes }
      - client: {}
      - server: { nonce: n1, type: istio/config/v1alpha2/adapters, full: [] }
      - server: { nonce: n2, type: k8s/core/v1/nodes, full: [] }
      - server: { nonce: n3, full: [shop/a@1] }

  - title: rejects unknown collections by name if configured
    unknownCollection: error
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client:
          type: istio/config/v1alpha2/adapters
          ends:
            code: INVALID_ARGUMENT
            message: '"istio/config/v1alpha2/adapters" is not served'

  - title: requires a collection in requests from an inbound sink
    steps:
      - state: { ServiceEntry: [] }
      - client: { type: "", ends: { code: INVALID_ARGUMENT, message: collection is required } }

  - title: keeps one push in flight and merges changes
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2] }
      - state: { ServiceEntry: [shop/a@3] }
      - server: nothing
      - client: { ack: n1 }
      - server: { nonce: n2, full: [shop/a@3] }

  - title: ignores a stale nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { ack: n1, means: [stale n1] }
      - client: { nack: n1, means: [stale n1] }
      - client: { nonce: whatever, means: [stale whatever] }
      - server: nothing
      - status: { ServiceEntry: { pending: true, acks: 1, nacks: 0 } }
      - client: { ack: n2, means: [ack n2] }

  - title: reopens the collection on an empty nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { means: [opened] }
      - server: { nonce: n2, full: [shop/a@1] }
      - client: { ack: n1, means: [stale n1] }
      - client: { ack: n2, means: [ack n2] }
      - server: nothing

  - title: answers a first request that carries another stream's nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { nonce: "42", means: [opened] }
      - server: { nonce: n1, full: [shop/a@1] }

  - title: treats any error code as a NACK
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2, code: 0, message: "", means: ["nack n2:  (0) [shop/a]"] }
      - server: nothing
      - status: { ServiceEntry: { nacks: 1, parked: 1 } }

  - title: parks a NACKed resource until it changes and keeps sending others
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@1] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n3, full: [shop/a@1, shop/b@2] }
      - client: { ack: n3 }
      - server: nothing
      - state: { ServiceEntry: [shop/a@3, shop/b@2] }
      - server: { nonce: n4, full: [shop/a@3, shop/b@2] }

  - title: sends nothing when the state reverts to the last accepted one
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@1] }
      - server: nothing
      - status: { ServiceEntry: { parked: 0 } }

  - title: sends one push per change to a sink that keeps NACKing
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { nack: n1 }
      - server: nothing
      - client: { nack: n1, means: [stale n1] }
      - server: nothing
      - client: { nonce: "" }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }

  - title: skips the full push if the sink is up to date
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { versions: { shop/a: "1", shop/b: "1" } }
      - server: nothing
      - status: { ServiceEntry: { pending: false, acks: 0 } }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n1, full: [shop/a@2, shop/b@1] }

  - title: sends the full push if the sink's versions differ
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { versions: { shop/a: "1" } }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { versions: { shop/a: "1", shop/b: "1", shop/c: "1" } }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1] }

  - title: discards initial versions if a later request has none
    steps:
      - client: { versions: { shop/a: "1" }, means: [opened] }
      - client: { nonce: "", means: [opened] }
      - client: { nonce: of another stream, means: [] }
      - state: { ServiceEntry: [shop/a@1] }
      - server: { nonce: n1, full: [shop/a@1] }

  - title: answers Pilot's collections in any order, each with its own nonce
    steps:
      - state: { ServiceEntry: [shop/a@1], Gateway: [shop/g@1] }
      - client: { type: Gateway, node: "" }
      - client: { type: istio/rbac/v1alpha1/policy, node: "" }
      - client: { type: ServiceEntry, node: "" }
      - server: { nonce: n1, type: Gateway, full: [shop/g@1] }
      - server: { nonce: n2, type: istio/rbac/v1alpha1/policy, full: [] }
      - server: { nonce: n3, type: ServiceEntry, full: [shop/a@1] }
      - client: { type: ServiceEntry, ack: n3, means: [ack n3] }
      - client: { type: Gateway, ack: n1, means: [ack n1] }
      - client: { type: istio/rbac/v1alpha1/policy, ack: n2, means: [ack n2] }
      - server: nothing

  - title: sends nothing before the first snapshot
    steps:
      - client: {}
      - server: nothing
      - state: { ServiceEntry: [] }
      - server: { nonce: n1, full: [] }

  - title: ends the stream on too many collections
    limits: { types: 2, typeLength: 60 }
    steps:
      - state: { ServiceEntry: [] }
      - client: { type: a }
      - client: { type: b }
      - client: { type: c, ends: { code: RESOURCE_EXHAUSTED, message: more than 2 types } }
