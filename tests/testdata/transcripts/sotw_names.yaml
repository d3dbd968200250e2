protocol: sotw
transcripts:
  - title: names [A,B], then [B], then [A,B] with versions unchanged give A again
    cases: [P5]
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a, shop/b] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, names: [shop/b] }
      - server: nothing
      - client: { nonce: n1, names: [shop/a, shop/b], means: [] }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1], sameVersionAs: n1 }

  - title: the same holds for a type whose responses need not be complete
    cases: [P5]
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

  - title: names that grow are answered at once, though no version changed
    cases: [P6]
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1, names: [shop/a, shop/b] }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1] }

  - title: names that grow are answered though the new one does not exist, so that the client stops waiting
    cases: [P22]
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

  - title: LDS and CDS are answered even if nothing is there
    cases: [P22]
    type: LDS
    kind: envoy
    steps:
      - state: { LDS: [] }
      - client: { names: ["helloworld:50051"] }
      - server: { nonce: n1, full: [] }
      - client: { type: CDS }
      - server: { nonce: n2, type: CDS, full: [] }

  - title: named subscriptions are served just their names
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

  - title: no names in the first request mean everything, none after names mean nothing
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

  - title: the star asks for everything, also after names, also beside names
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

  - title: no names after the star mean nothing, too
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: [a@1] }
      - client: { names: ["*"] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1, names: [] }
      - state: { CDS: [a@2] }
      - server: nothing

  - title: EDS and RDS without names ask for nothing, star or not
    cases: [P8]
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

  - title: EDS holds what exists; the rest comes when it is there
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { names: [a, b] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1, names: [a, b, c] }
      - server: nothing
      - state: { EDS: [a@1, b@1] }
      - server: { nonce: n2, full: [a@1, b@1] }

  - title: that endpoints are gone is not sent, for no answer says so; they come again with the next change, or when they are back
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

  - title: an unsubscription with a stale nonce waits for the next answer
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

  - title: a subscription that was given up and is taken up again with the last nonce is answered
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

  - title: dynamic parameters are not served
    steps:
      - state: { ServiceEntry: [] }
      - client: { locators: [shop/a], ends: { code: UNIMPLEMENTED, message: resource_names } }

  - title: too many names, or too long ones, end the stream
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

  - title: too many types end the stream
    limits: { types: 2 }
    steps:
      - state: { ServiceEntry: [] }
      - client: {}
      - server: { nonce: n1, full: [] }
      - client: { type: Gateway }
      - server: { nonce: n2, type: Gateway, full: [] }
      - client: { ack: n1, means: [ack n1] }
      - client: { type: Sidecar, ends: { code: RESOURCE_EXHAUSTED, message: more than 2 types } }
