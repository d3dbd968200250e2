protocol: dial-out
transcripts:
  - title: ignores both forms of the trigger NACK, before and after real requests
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { type: $triggerCollection, nack: "", code: 12, message: unsupported, means: [] }
      - server: nothing
      - client: { means: [opened] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { type: "", nack: "", code: 12, means: [] }
      - client: { ack: n1, means: [ack n1] }
      - client: { type: $triggerCollection, nack: n1, code: 12, means: [] }
      - client: { type: $triggerCollection, nonce: "", means: [] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }

  - title: never treats the trigger as a subscription
    limits: { types: 1 }
    unknownCollection: error
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { type: $triggerCollection }
      - client: { type: "" }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { type: Gateway, ends: { code: RESOURCE_EXHAUSTED, message: more than 1 types } }

  - title: serves a dialled incremental sink like an inbound one
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { versions: { shop/a: "0" } }
      - server: { nonce: n1, changed: [shop/a@1] }
      - client: { nack: n1 }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, changed: [shop/a@2] }
