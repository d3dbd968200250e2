protocol: sotw
transcripts:
  - title: resends A when names go from [A,B] to [B] to [A,B] with unchanged versions
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a, shop/b] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, names: [shop/b] }
      - server: nothing
      - client: { nonce: n1, names: [shop/a, shop/b], means: [] }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1], sameVersionAs: n1 }

  - title: resends a resubscribed name for types that allow partial responses
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { names: [a, b] }
      - server: { nonce: n1, full: [a@1, b@1] }
      - client: { ack: n1, names: [b] }
      - server: nothing
      - client: { nonce: n1, names: [a, b] }
      - server: { nonce: n2, full: [a@1, b@1] }

  - title: answers added names at once even if no version changed
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1, names: [shop/a, shop/b] }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1] }

  - title: answers an added name that does not exist so that the client stops waiting
    type: LDS
    kind: envoy
    steps:
      - state: { LDS: [a@1] }
      - client: { names: [a] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1, names: [a, x] }
      - server: { nonce: n2, full: [a@1], sameVersionAs: n1 }
      - client: { ack: n2 }
      - state: { LDS: [a@1, x@1] }
      - server: { nonce: n3, full: [a@1, x@1] }

  - title: answers LDS and CDS when there are no resources
    type: LDS
    kind: envoy
    steps:
      - state: { LDS: [] }
      - client: { names: ["helloworld:50051"] }
      - server: { nonce: n1, full: [] }
      - client: { type: CDS }
      - server: { nonce: n2, type: CDS, full: [] }

  - title: sends only the named resources to a named subscription
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1, shop/c@1] }
      - client: { names: [shop/b] }
      - server: { nonce: n1, full: [shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n2, full: [shop/b@2] }
      - client: { ack: n2 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n3, full: [] }
      - status: { ServiceEntry: { names: 1 } }

  - title: treats empty names as a wildcard at first and as nothing after explicit names
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, names: [shop/a] }
      - server: { nonce: n2, full: [shop/a@1] }
      - client: { ack: n2, names: [] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: nothing
      - client: { nonce: n2, names: [shop/b] }
      - server: { nonce: n3, full: [shop/b@2] }

  - title: treats "*" as a wildcard after and alongside names
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1, names: ["*"] }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1] }
      - client: { ack: n2, names: ["*", shop/b] }
      - server: nothing
      - client: { nonce: n2, names: [shop/b] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n3, full: [shop/b@2] }

  - title: treats empty names after "*" as nothing
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: [a@1] }
      - client: { names: ["*"] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1, names: [] }
      - state: { CDS: [a@2] }
      - server: nothing

  - title: never treats EDS and RDS requests as wildcards
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1], RDS: [r@1] }
      - client: { names: [] }
      - server: nothing
      - client: { type: RDS, names: [] }
      - server: nothing
      - client: { type: RDS, names: ["*"] }
      - server: nothing
      - client: { names: [b] }
      - server: { nonce: n1, full: [b@1] }
      - client: { ack: n1, names: [] }
      - state: { EDS: [a@2, b@2] }
      - server: nothing

  - title: sends a missing EDS resource empty once, and again when it appears
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { names: [a, b] }
      - server: { nonce: n1, full: [a@1, b@empty] }
      - client: { ack: n1, names: [a, b, c] }
      - server: { nonce: n2, full: [a@1, c@empty] }
      - client: { ack: n2 }
      - server: nothing
      - state: { EDS: [a@1, b@1] }
      - server: { nonce: n3, full: [a@1, b@1] }

  - title: sends no push for removed endpoints until the next change or their return
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { names: [a, b] }
      - server: { nonce: n1, full: [a@1, b@1] }
      - client: { ack: n1 }
      - state: { EDS: [b@1] }
      - server: nothing
      - state: { EDS: [a@1, b@1] }
      - server: { nonce: n2, full: [a@1, b@1] }
      - client: { ack: n2 }
      - state: { EDS: [] }
      - server: nothing
      - state: { EDS: [b@2] }
      - server: { nonce: n3, full: [b@2] }

  - title: defers an unsubscription with a stale nonce to the next ACK
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: [a@1] }
      - client: { names: [a] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1 }
      - state: { CDS: [a@2] }
      - server: { nonce: n2, full: [a@2] }
      - client: { nonce: n1, names: [], means: [stale n1] }
      - client: { ack: n2, names: [] }
      - server: nothing
      - state: { CDS: [a@3] }
      - server: nothing

  - title: answers a resubscription that carries the last nonce
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: [a@1] }
      - client: { names: [a] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1, names: [] }
      - server: nothing
      - client: { version: "", nonce: n1, names: [a] }
      - server: { nonce: n2, full: [a@1] }

  - title: rejects dynamic parameters
    steps:
      - state: { ServiceEntry: [] }
      - client: { locators: [shop/a], ends: { code: UNIMPLEMENTED, message: resource_names } }

  - title: ends the stream on too many or too long names
    limits: { names: 3, characters: 40, typeLength: 80 }
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { names: [shop/a, b, c] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client:
          ack: n1
          names: [a, b, c, d]
          ends: { code: RESOURCE_EXHAUSTED, message: limit of 3 }
      - client:
          names: [a-name-of-more-than-forty-characters-in-all]
          ends: { code: RESOURCE_EXHAUSTED, message: the limit is 40 }
      - client:
          type: networking.istio.io/v1/a-kind-whose-name-is-longer-than-any-that-a-person-would-take
          ends: { code: RESOURCE_EXHAUSTED, message: exceeds the limit of 80 characters }

  - title: ends the stream on too many types
    limits: { types: 2 }
    steps:
      - state: { ServiceEntry: [] }
      - client: {}
      - server: { nonce: n1, full: [] }
      - client: { type: Gateway }
      - server: { nonce: n2, type: Gateway, full: [] }
      - client: { ack: n1, means: [ack n1] }
      - client: { type: Sidecar, ends: { code: RESOURCE_EXHAUSTED, message: more than 2 types } }
