protocol: delta
transcripts:
  - title: a delta holds what changed and what is gone
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { means: [opened] }
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1, means: [ack n1] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/c@1] }
      - server: { nonce: n2, changed: [shop/a@2, shop/c@1], removed: [shop/b] }

  - title: changes merge while an ACK is awaited, and go from what the client holds to the newest state
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - state: { ServiceEntry: [shop/b@2] }
      - server: nothing
      - client: { ack: n1 }
      - server: { nonce: n2, changed: [shop/b@2], removed: [shop/a] }

  - title: a client that comes back with versions is told what is gone and sent what differs
    cases: [D1]
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/c@2, shop/d@1] }
      - client: { versions: { shop/a: "1", shop/b: "1", shop/c: "1" } }
      - server: { nonce: n1, changed: [shop/c@2, shop/d@1], removed: [shop/b] }
      - client: { ack: n1 }
      - server: nothing

  - title: versions are compared with the newest state, though they came before any
    cases: [D1]
    steps:
      - client: { versions: { shop/a: "1", shop/b: "1" } }
      - server: nothing
      - state: { ServiceEntry: [shop/a@1] }
      - server: { nonce: n1, changed: [], removed: [shop/b] }

  - title: a client that comes back to its names is told which of them are gone
    cases: [D1]
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { subscribe: [a, b], versions: { a: "0", b: "1", other: "1" } }
      - server: { nonce: n1, changed: [a@1], removed: [b] }

  - title: names that are subscribed to are sent even if the client says it has them
    cases: [D2]
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { subscribe: [shop/a], versions: { shop/a: "1" } }
      - server: { nonce: n1, changed: [shop/a@1] }

  - title: a name that does not exist is watched, not removed, and sent when it appears
    cases: [D3]
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { subscribe: [a, x] }
      - server: { nonce: n1, changed: [a@1] }
      - client: { ack: n1 }
      - client: { subscribe: [y] }
      - server: nothing
      - state: { EDS: [a@1, x@1] }
      - server: { nonce: n2, changed: [x@1] }

  - title: one changed name does not list the others as removed
    cases: [D4]
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1, c@1] }
      - client: { subscribe: [a, b] }
      - server: { nonce: n1, changed: [a@1, b@1] }
      - client: { ack: n1 }
      - state: { EDS: [a@1, b@2] }
      - server: { nonce: n2, changed: [b@2] }

  - title: a first request for everything is answered though there is nothing
    cases: [D6]
    steps:
      - state: { ServiceEntry: [] }
      - client: {}
      - server: { nonce: n1, changed: [] }
      - client: { ack: n1 }
      - server: nothing

  - title: a client that holds everything already is answered too
    cases: [D6]
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { versions: { shop/a: "1" } }
      - server: { nonce: n1, changed: [] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, changed: [shop/a@2] }

  - title: a request without nonce changes the subscription and answers nothing
    cases: [D7]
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

  - title: a stale nonce still changes the subscription
    cases: [D7]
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

  - title: a name that was given up and is subscribed to again is sent again
    cases: [D10]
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

  - title: a name that is subscribed to twice is sent twice
    cases: [D10]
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

  - title: what was given up while a push of it waits is sent again when it is wanted again
    cases: [D10]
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

  - title: what was given up while a push of it waits, and is gone when it is wanted again, is said to be gone
    cases: [D10]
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

  - title: the star adds everything to names, and leaves the names when it goes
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

  - title: a first request without names stays a wish for everything when names join
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, changed: [shop/a@1, shop/b@1] }
      - client: { ack: n1, subscribe: [shop/a] }
      - server: { nonce: n2, changed: [shop/a@1] }
      - client: { ack: n2 }
      - state: { ServiceEntry: [shop/a@1, shop/b@2] }
      - server: { nonce: n3, changed: [shop/b@2] }

  - title: a name given up under the star is sent again, or said to be gone
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { subscribe: ["*", shop/a, shop/x] }
      - server: { nonce: n1, changed: [shop/a@1] }
      - client: { ack: n1, unsubscribe: [shop/a, shop/x] }
      - server: { nonce: n2, changed: [shop/a@1], removed: [shop/x] }
      - client: { ack: n2 }
      - server: nothing

  - title: a name given up under the star is forgotten when the star goes too
    steps:
      - state: { ServiceEntry: [shop/y@1] }
      - client: { subscribe: ["*", shop/x] }
      - server: { nonce: n1, changed: [shop/y@1] }
      - client: { ack: n1, unsubscribe: [shop/x] }
      - client: { unsubscribe: ["*"] }
      - server: nothing
      - client: { subscribe: [shop/y] }
      - server: { nonce: n2, changed: [shop/y@1] }

  - title: a star that brings nothing new is answered
    cases: [D6]
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { subscribe: [shop/a] }
      - server: { nonce: n1, changed: [shop/a@1] }
      - client: { ack: n1, subscribe: ["*"] }
      - server: { nonce: n2, changed: [] }

  - title: EDS without names, or with a star, asks for nothing
    cases: [P8]
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: {}
      - server: nothing
      - client: { subscribe: ["*"] }
      - server: nothing
      - client: { subscribe: [a] }
      - server: { nonce: n1, changed: [a@1] }

  - title: what was refused is not sent again until it changes, and other resources go on
    cases: [P15]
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

  - title: a first push that was refused parks all of it; what is new goes on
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

  - title: a client may have taken part of what it refused, so a retry leaves none of it out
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

  - title: going back to content that was refused gives back the accepted form of all that was tried since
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

  - title: a resource held back by a client's own word is not sent without its content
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

  - title: content that was refused is never sent again on the stream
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

  - title: a changed cluster has its endpoints sent again, and only those
    cases: [P18]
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

  - title: names taken up and given up while a push waits count too
    limits: { names: 3 }
    steps:
      - state: { ServiceEntry: [] }
      - client: { subscribe: ["*"] }
      - server: { nonce: n1, changed: [] }
      - client: { subscribe: [a, b], unsubscribe: [a, b] }
      - client: { subscribe: [c, d], ends: { code: RESOURCE_EXHAUSTED, message: limit of 3 } }

  - title: one snapshot that changes everything goes in the order CDS, EDS, LDS, RDS
    cases: [P17]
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

  - title: Istio's kinds that nobody serves are answered empty, other types refused by name
    cases: [M2]
    steps:
      - state: { ServiceEntry: [] }
      - client: { type: core/v1alpha1/MeshConfig }
      - server: { nonce: n1, type: core/v1alpha1/MeshConfig, changed: [] }
      - client:
          type: x.example.com/v1/Y
          ends: { code: INVALID_ARGUMENT, message: x.example.com/v1/Y }

  - title: the first request must say its node id, later ones need not
    cases: [P26]
    steps:
      - state: { ServiceEntry: [] }
      - client: { node: null, ends: { code: INVALID_ARGUMENT, message: node.id } }
      - client: {}
      - server: { nonce: n1, changed: [] }
      - client: { node: null, ack: n1, means: [ack n1] }

  - title: nothing is answered before the first snapshot
    cases: [P24]
    steps:
      - client: {}
      - client: { subscribe: [shop/a] }
      - server: nothing
      - state: { ServiceEntry: [] }
      - server: { nonce: n1, changed: [] }

  - title: dynamic parameters are not served
    steps:
      - state: { ServiceEntry: [] }
      - client:
          locators: [shop/a]
          ends: { code: UNIMPLEMENTED, message: resource_names_subscribe }

  - title: too many names end the stream, however they come
    limits: { names: 3, characters: 40 }
    steps:
      - state: { ServiceEntry: [] }
      - client: { subscribe: [a, b] }
      - client: { subscribe: [c] }
      - server: nothing
      - client: { subscribe: [d], ends: { code: RESOURCE_EXHAUSTED, message: limit of 3 } }
      - client: { unsubscribe: [a] }
      - client: { subscribe: [d] }
      - server: nothing
      - client: { unsubscribe: [b, c, d] }
      - client:
          subscribe: [a-name-of-more-than-forty-characters-in-all]
          ends: { code: RESOURCE_EXHAUSTED, message: the limit is 40 }

  - title: a refusal that names a resource is of that alone
    cases: [P15]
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

  - title: what a client said that it holds is forgotten where it gives that up before it is answered
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { subscribe: ["*"], versions: { shop/a: "1" } }
      - client: { unsubscribe: ["*"] }
      - client: { subscribe: ["*"] }
      - server: { nonce: n1, changed: [shop/a@1] }
