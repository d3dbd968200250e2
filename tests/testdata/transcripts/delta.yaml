protocol: delta
transcripts:
  - title: sends changed and removed resources
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { means: [opened] }
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1, means: [ack n1] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/c@1] }
      - server: { nonce: n2, changed: [shop/a@2, shop/c@1], removed: [shop/b] }

  - title: merges changes while awaiting an ACK and diffs from the client's state
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - state: { ServiceEntry: [shop/b@2] }
      - server: nothing
      - client: { ack: n1 }
      - server: { nonce: n2, changed: [shop/b@2], removed: [shop/a] }

  - title: sends removals and changes to a client that reconnects with versions
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/c@2, shop/d@1] }
      - client: { versions: { shop/a: "1", shop/b: "1", shop/c: "1" } }
      - server: { nonce: n1, changed: [shop/c@2, shop/d@1], removed: [shop/b] }
      - client: { ack: n1 }
      - server: nothing

  - title: compares initial versions received before the first snapshot with the newest state
    steps:
      - client: { versions: { shop/a: "1", shop/b: "1" } }
      - server: nothing
      - state: { ServiceEntry: [shop/a@1] }
      - server: { nonce: n1, changed: [], removed: [shop/b] }

  - title: reports removed names to a client that reconnects with named subscriptions
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { subscribe: [a, b], versions: { a: "0", b: "1", other: "1" } }
      - server: { nonce: n1, changed: [a@1], removed: [b] }

  - title: sends subscribed names even if the client reports having them
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { subscribe: [shop/a], versions: { shop/a: "1" } }
      - server: { nonce: n1, changed: [shop/a@1] }

  - title: reports a missing name as removed once and sends it when it appears
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { subscribe: [a, x] }
      - server: { nonce: n1, changed: [a@1], removed: [x] }
      - client: { ack: n1 }
      - client: { subscribe: [y] }
      - server: { nonce: n2, changed: [], removed: [y] }
      - client: { ack: n2 }
      - server: nothing
      - state: { EDS: [a@1, x@1] }
      - server: { nonce: n3, changed: [x@1] }

  - title: does not list other names as removed when one changes
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1, c@1] }
      - client: { subscribe: [a, b] }
      - server: { nonce: n1, changed: [a@1, b@1] }
      - client: { ack: n1 }
      - state: { EDS: [a@1, b@2] }
      - server: { nonce: n2, changed: [b@2] }

  - title: answers an initial wildcard request when there are no resources
    steps:
      - state: { ServiceEntry: [] }
      - client: {}
      - server: { nonce: n1, changed: [] }
      - client: { ack: n1 }
      - server: nothing

  - title: answers a client that is already up to date
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { versions: { shop/a: "1" } }
      - server: { nonce: n1, changed: [] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, changed: [shop/a@2] }

  - title: treats a request without a nonce as a subscription change, not an ACK
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { subscribe: [a] }
      - server: { nonce: n1, changed: [a@1] }
      - client: { subscribe: [b], means: [] }
      - server: nothing
      - status: { EDS: { pending: true, names: 2 } }
      - client: { ack: n1, means: [ack n1] }
      - server: { nonce: n2, changed: [b@1] }

  - title: applies subscription changes that carry a stale nonce
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { subscribe: [a] }
      - server: { nonce: n1, changed: [a@1] }
      - client: { ack: n1 }
      - client: { nonce: n1, subscribe: [b], means: [stale n1] }
      - server: { nonce: n2, changed: [b@1] }
      - client: { nonce: n1, unsubscribe: [a], means: [stale n1] }
      - client: { ack: n2, means: [ack n2] }
      - state: { EDS: [a@2, b@2] }
      - server: { nonce: n3, changed: [b@2] }

  - title: resends a name that is unsubscribed and subscribed again
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { subscribe: [a, b] }
      - server: { nonce: n1, changed: [a@1, b@1] }
      - client: { ack: n1 }
      - client: { unsubscribe: [a] }
      - server: nothing
      - client: { subscribe: [a] }
      - server: { nonce: n2, changed: [a@1] }

  - title: sends a name twice if it is subscribed twice
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { subscribe: [a] }
      - server: { nonce: n1, changed: [a@1] }
      - client: { ack: n1, subscribe: [a] }
      - server: { nonce: n2, changed: [a@1] }
      - client: { ack: n2 }
      - server: nothing

  - title: resends a name that is unsubscribed and resubscribed during a pending push
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { subscribe: [a, b] }
      - server: { nonce: n1, changed: [a@1, b@1] }
      - client: { unsubscribe: [a] }
      - client: { subscribe: [a] }
      - client: { ack: n1 }
      - server: { nonce: n2, changed: [a@1] }

  - title: reports removal of a deleted name that is resubscribed during a pending push
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { subscribe: [a, b] }
      - server: { nonce: n1, changed: [a@1, b@1] }
      - client: { unsubscribe: [a] }
      - client: { subscribe: [a] }
      - state: { EDS: [b@1] }
      - client: { ack: n1 }
      - server: { nonce: n2, changed: [], removed: [a] }

  - title: keeps named subscriptions when the wildcard is added and removed
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1, shop/c@1] }
      - client: { subscribe: [shop/a] }
      - server: { nonce: n1, changed: [shop/a@1] }
      - client: { ack: n1, subscribe: ["*"] }
      - server: { nonce: n2, changed: [shop/b@1, shop/c@1] }
      - client: { ack: n2, unsubscribe: ["*"] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2, shop/c@2] }
      - server: { nonce: n3, changed: [shop/a@2] }
      - client: { ack: n3, subscribe: ["*"] }
      - server: { nonce: n4, changed: [shop/b@2, shop/c@2] }

  - title: keeps the legacy wildcard when names are added
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1, subscribe: [shop/a] }
      - server: { nonce: n2, changed: [shop/a@1] }
      - client: { ack: n2 }
      - state: { ServiceEntry: [shop/a@1, shop/b@2] }
      - server: { nonce: n3, changed: [shop/b@2] }

  - title: resends or removes a name that is unsubscribed under the wildcard
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { subscribe: ["*", shop/a, shop/x] }
      - server: { nonce: n1, changed: [shop/a@1], removed: [shop/x] }
      - client: { ack: n1, unsubscribe: [shop/a, shop/x] }
      - server: { nonce: n2, changed: [shop/a@1], removed: [shop/x] }
      - client: { ack: n2 }
      - server: nothing

  - title: forgets a name unsubscribed under the wildcard once the wildcard is dropped
    steps:
      - state: { ServiceEntry: [shop/y@1] }
      - client: { subscribe: ["*", shop/x] }
      - server: { nonce: n1, changed: [shop/y@1], removed: [shop/x] }
      - client: { ack: n1, unsubscribe: [shop/x] }
      - client: { unsubscribe: ["*"] }
      - server: nothing
      - client: { subscribe: [shop/y] }
      - server: { nonce: n2, changed: [shop/y@1] }

  - title: answers a wildcard subscription that adds no resources
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { subscribe: [shop/a] }
      - server: { nonce: n1, changed: [shop/a@1] }
      - client: { ack: n1, subscribe: ["*"] }
      - server: { nonce: n2, changed: [] }

  - title: treats EDS with no names or with a wildcard as an empty subscription
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: {}
      - server: nothing
      - client: { subscribe: ["*"] }
      - server: { nonce: n1, changed: [], removed: ["*"] }
      - client: { ack: n1, subscribe: [a] }
      - server: { nonce: n2, changed: [a@1] }

  - title: parks a NACKed resource until it changes and keeps sending others
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, changed: [shop/a@2] }
      - client: { nack: n2, code: 13, message: bad, means: ["nack n2: bad (13) [shop/a]"] }
      - server: nothing
      - status: { ServiceEntry: { parked: 1 } }
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n3, changed: [shop/b@2] }
      - client: { ack: n3 }
      - server: nothing
      - state: { ServiceEntry: [shop/a@3, shop/b@2] }
      - server: { nonce: n4, changed: [shop/a@3] }
      - client: { ack: n4 }
      - status: { ServiceEntry: { parked: 0 } }

  - title: parks all of a NACKed first push and still sends new resources
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { nack: n1 }
      - server: nothing
      - status: { ServiceEntry: { parked: 2 } }
      - state: { ServiceEntry: [shop/a@1, shop/b@1, shop/c@1] }
      - server: { nonce: n2, changed: [shop/c@1] }
      - client: { ack: n2 }
      - state: { ServiceEntry: [shop/b@1, shop/c@1] }
      - server: { nonce: n3, changed: [shop/b@1], removed: [shop/a] }

  - title: retries all of a NACKed push, since the client may have applied part of it
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@2, shop/new@1] }
      - server: { nonce: n2, changed: [shop/a@2, shop/b@2, shop/new@1] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: { nonce: n3, changed: [shop/a@3, shop/b@1], removed: [shop/new] }

  - title: restores accepted versions when the state reverts to NACKed content
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, changed: [shop/a@2] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n3, changed: [shop/b@2] }
      - client: { nack: n3 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n4, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n4 }
      - server: nothing

  - title: does not send a placeholder for a resource parked at its initial version
    steps:
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - client: { versions: { shop/a: "1", shop/b: "1" } }
      - server: { nonce: n1, changed: [shop/a@2] }
      - client: { nack: n1, means: ["nack n1: no (3) [shop/a]"] }
      - client: { subscribe: [shop/a] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n2, changed: [shop/b@2] }
      - client: { ack: n2 }
      - state: { ServiceEntry: [shop/a@3, shop/b@2] }
      - server: { nonce: n3, changed: [shop/a@3] }

  - title: never resends NACKed content on the same stream
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, changed: [shop/a@2] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@3] }
      - server: { nonce: n3, changed: [shop/a@3] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: nothing
      - stream: new
      - client: { versions: { shop/a: "3" } }
      - server: { nonce: m1, changed: [shop/a@2] }

  - title: resends the endpoints of a changed cluster only
    kind: envoy
    steps:
      - state: { CDS: [c@1, d@1], EDS: [c@1, d@1] }
      - client: { type: CDS }
      - client: { type: EDS, subscribe: [c, d] }
      - server: { nonce: n1, type: CDS, changed: [c@1, d@1] }
      - server: { nonce: n2, type: EDS, changed: [c@1, d@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - state: { CDS: [c@2, d@1] }
      - server: { nonce: n3, type: CDS, changed: [c@2] }
      - server: { nonce: n4, type: EDS, changed: [c@1] }

  - title: counts names subscribed and unsubscribed during a pending push toward the limit
    limits: { names: 3 }
    steps:
      - state: { ServiceEntry: [] }
      - client: { subscribe: ["*"] }
      - server: { nonce: n1, changed: [] }
      - client: { subscribe: [a, b], unsubscribe: [a, b] }
      - client: { subscribe: [c, d], ends: { code: RESOURCE_EXHAUSTED, message: limit of 3 } }

  - title: sends a snapshot's changes in the order CDS, EDS, LDS, RDS
    kind: envoy
    steps:
      - state: { CDS: [c@1], EDS: [c@1], LDS: [l@1], RDS: [r@1] }
      - client: { type: RDS, subscribe: [r] }
      - client: { type: LDS }
      - client: { type: EDS, subscribe: [c] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, changed: [c@1] }
      - server: { nonce: n2, type: EDS, changed: [c@1] }
      - server: { nonce: n3, type: LDS, changed: [l@1] }
      - server: { nonce: n4, type: RDS, changed: [r@1] }

  - title: answers unserved Istio kinds with no resources and rejects other types
    steps:
      - state: { ServiceEntry: [] }
      - client: { type: core/v1alpha1/MeshConfig }
      - server: { nonce: n1, type: core/v1alpha1/MeshConfig, changed: [] }
      - client:
          type: x.example.com/v1/Y
          ends: { code: INVALID_ARGUMENT, message: x.example.com/v1/Y }

  - title: requires a node id in the first request only
    steps:
      - state: { ServiceEntry: [] }
      - client: { node: null, ends: { code: INVALID_ARGUMENT, message: node.id } }
      - client: {}
      - server: { nonce: n1, changed: [] }
      - client: { node: null, ack: n1, means: [ack n1] }

  - title: sends nothing before the first snapshot
    steps:
      - client: {}
      - client: { subscribe: [shop/a] }
      - server: nothing
      - state: { ServiceEntry: [] }
      - server: { nonce: n1, changed: [], removed: [shop/a] }

  - title: rejects dynamic parameters
    steps:
      - state: { ServiceEntry: [] }
      - client:
          locators: [shop/a]
          ends: { code: UNIMPLEMENTED, message: resource_names_subscribe }

  - title: ends the stream when names exceed a limit
    limits: { names: 3, characters: 40 }
    steps:
      - state: { ServiceEntry: [] }
      - client: { subscribe: [a, b] }
      - client: { subscribe: [c] }
      - server: { nonce: n1, changed: [], removed: [a, b, c] }
      - client: { subscribe: [d], ends: { code: RESOURCE_EXHAUSTED, message: limit of 3 } }
      - client: { unsubscribe: [a] }
      - client: { subscribe: [d] }
      - server: nothing
      - client: { unsubscribe: [b, c, d] }
      - client:
          subscribe: [a-name-of-more-than-forty-characters-in-all]
          ends: { code: RESOURCE_EXHAUSTED, message: the limit is 40 }

  - title: parks only the resource that a NACK names
    type: LDS
    kind: envoy
    steps:
      - state: { LDS: [bad@1, fine@1] }
      - client: {}
      - server: { nonce: n1, changed: [bad@1, fine@1] }
      - client: { nack: n1, message: "listener(s) bad: cannot bind" }
      - server: { nonce: n2, changed: [fine@1], removed: [bad] }
      - client: { ack: n2 }
      - state: { LDS: [bad@1] }
      - server: { nonce: n3, removed: [fine] }
      - client: { ack: n3 }
      - state: { LDS: [bad@1, fine@1] }
      - server: { nonce: n4, changed: [fine@1] }

  - title: forgets the initial version of a name unsubscribed before the first response
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { subscribe: ["*"], versions: { shop/a: "1" } }
      - client: { unsubscribe: ["*"] }
      - client: { subscribe: ["*"] }
      - server: { nonce: n1, changed: [shop/a@1] }

  - title: reports only the secrets as missing that an Envoy does not have from another server
    kind: envoy
    type: type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret
    steps:
      - state: { CDS: [c@1] }
      - client: { subscribe: [held, new], versions: { held: "1" } }
      - server: { nonce: n1, changed: [], removed: [new] }
      - client: { ack: n1 }
      - server: nothing
