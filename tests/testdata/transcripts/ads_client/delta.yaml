variant: delta
transcripts:
  - title: subscribes to a wildcard with no names and sends the node once
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - request: { type: Gateway }
      - request: nothing

  - title: sends initial versions only in a type's first request
    types: [ServiceEntry, Gateway]
    held: { ServiceEntry: { shop/a: "1", shop/b: "2" } }
    steps:
      - request: { type: ServiceEntry, node: true, versions: { shop/a: "1", shop/b: "2" } }
      - request: { type: Gateway }
      - response: { type: ServiceEntry, version: x, nonce: a }
      - accept: a
      - request: { type: ServiceEntry, nonce: a }

  - title: subscribes to names once
    types: [{ type: EDS, names: [a, b] }]
    steps:
      - request: { type: EDS, names: [a, b], node: true }
      - response: { type: EDS, version: x, nonce: a }
      - accept: a
      - request: { type: EDS, nonce: a }

  - title: sends ACKs and NACKs by nonce, without a version
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: x, nonce: a }
      - refuse: { nonce: a, code: 13, message: disk full }
      - request: { type: ServiceEntry, nonce: a, error: { code: 13, message: disk full } }
      - status: { ServiceEntry: { acks: 0, nacks: 1, version: null } }
      - response: { type: ServiceEntry, version: y, nonce: b }
      - accept: b
      - request: { type: ServiceEntry, nonce: b }
      - status: { ServiceEntry: { acks: 1, nacks: 1, version: y } }

  - title: does not answer an unrequested type
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: Sidecar, version: x, nonce: a, means: unasked }
      - request: nothing

  - title: sends a change of names as a difference, at once and without a nonce
    types: [{ type: EDS, names: [a, b] }]
    steps:
      - request: { type: EDS, names: [a, b], node: true }
      - response: { type: EDS, version: x, nonce: m }
      - rename: { EDS: [b, c] }
      - request: { type: EDS, names: [c], unsubscribe: [a] }
      - request: nothing
      - accept: m
      - request: { type: EDS, nonce: m }
      - rename: { EDS: [] }
      - request: { type: EDS, unsubscribe: [b, c] }
      - request: nothing

  - title: applies a change of names made before the first request to that request
    types: [{ type: EDS, names: [a] }]
    steps:
      - rename: { EDS: [b] }
      - request: { type: EDS, names: [b], node: true }
      - request: nothing
