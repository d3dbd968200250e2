protocol: sotw
transcripts:
  - title: defers all responses until the first snapshot
    steps:
      - client: {}
      - server: nothing
      - client: { type: Gateway }
      - server: nothing
      - state: { ServiceEntry: [shop/a@1] }
      - server: { nonce: n1, full: [shop/a@1] }
      - server: { nonce: n2, type: Gateway, full: [] }

  - title: answers a type's first request regardless of version and nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { version: "1", nonce: "1", means: [opened] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1, means: [ack n1] }
      - server: nothing
      - client: { type: Gateway, nonce: 2020-01-01 00:00:00, means: [opened] }
      - server: { nonce: n2, type: Gateway, full: [] }

  - title: resends the same state and version after a reconnect
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - stream: new
      - client: { nonce: n1, version: n1, means: [opened] }
      - server: { nonce: m1, full: [shop/a@1], sameVersionAs: n1 }

  - title: merges a second request before the first response into one subscription
    steps:
      - client: { nonce: old, names: [shop/a], means: [opened] }
      - client: { nonce: old, names: [shop/a, shop/b], means: [] }
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }

  - title: keeps one response in flight and merges changes
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: nothing
      - client: { ack: n1, means: [ack n1] }
      - server: { nonce: n2, full: [shop/a@3, shop/b@1], newVersion: true }

  - title: never sends a change that is reverted during a pending response
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2] }
      - state: { ServiceEntry: [shop/a@1] }
      - client: { ack: n1 }
      - server: nothing

  - title: skips intermediate states on a slow transport
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - state: { ServiceEntry: [shop/a@2] }
      - state: { ServiceEntry: [shop/a@3] }
      - server: { nonce: n1, full: [shop/a@3] }

  - title: detects a NACK by error_detail, not by version
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1, version: something else, means: [ack n1] }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2, code: 0, message: "", means: ["nack n2:  (0) [shop/a]"] }
      - status: { ServiceEntry: { acks: 1, nacks: 1, pending: false } }

  - title: scopes nonces to one type on one stream
    steps:
      - state: { ServiceEntry: [shop/a@1], Gateway: [shop/g@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { type: Gateway }
      - server: { nonce: n2, type: Gateway, full: [shop/g@1] }
      - client: { ack: n2, means: [stale n2] }
      - status: { ServiceEntry: { pending: true, acks: 0 } }
      - client: { ack: n1, means: [ack n1] }
      - client: { type: Gateway, ack: n2, means: [ack n2] }
      - server: nothing

  - title: ignores a request with a stale nonce and takes its names from the next ACK
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nonce: n1, names: [shop/a, shop/b], means: [stale n1] }
      - server: nothing
      - client: { ack: n2, names: [shop/a, shop/b], means: [ack n2] }
      - server: { nonce: n3, full: [shop/a@2, shop/b@1] }

  - title: does not starve a change of names under continuous pushes
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nonce: n1, names: [shop/a, shop/b], means: [stale n1] }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - client: { ack: n2, names: [shop/a, shop/b] }
      - server: { nonce: n3, full: [shop/a@3, shop/b@1] }

  - title: keeps the current watch on an unknown nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - client: { nonce: nonsense, means: [stale nonsense] }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }

  - title: treats an empty nonce as a new subscription, even during a pending push
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { means: [opened] }
      - server: { nonce: n2, full: [shop/a@1] }
      - client: { ack: n1, means: [stale n1] }
      - client: { ack: n2, means: [ack n2] }
      - server: nothing
      - client: { means: [opened] }
      - server: { nonce: n3, full: [shop/a@1] }

  - title: counts a duplicate ACK once
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1, means: [ack n1] }
      - client: { ack: n1, means: [] }
      - client: { nack: n1, means: [] }
      - server: nothing
      - status: { ServiceEntry: { acks: 1, nacks: 0 } }

  - title: sends nothing for a new snapshot with equal content
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { Gateway: [shop/g@1] }
      - server: nothing

  - title: requires a node id in the first request only
    steps:
      - state: { ServiceEntry: [] }
      - client: { node: null, ends: { code: INVALID_ARGUMENT, message: node.id } }
      - client: { node: "", ends: { code: INVALID_ARGUMENT, message: node.id } }
      - client: { node: client-1 }
      - server: { nonce: n1, full: [] }
      - client: { node: null, ack: n1, means: [ack n1] }
