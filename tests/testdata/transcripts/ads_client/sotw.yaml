variant: sotw
transcripts:
  - title: omits version and nonce from a type's first request and sends the node once
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - request: { type: Gateway }
      - request: nothing

  - title: ACKs with the response's version and nonce, and the node as istiod does
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "7", nonce: a }
      - request: nothing
      - accept: a
      - request: { type: ServiceEntry, version: "7", nonce: a, node: true }
      - request: nothing

  - title: NACKs with the last accepted version, the rejected nonce and the reason
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "7", nonce: a }
      - accept: a
      - request: { type: ServiceEntry, version: "7", nonce: a, node: true }
      - response: { type: ServiceEntry, version: "8", nonce: b }
      - refuse: { nonce: b, code: 3, message: no host }
      - request: { type: ServiceEntry, version: "7", nonce: b, node: true, error: { code: 3, message: no host } }
      - status: { ServiceEntry: { version: "7", acks: 1, nacks: 1, lastNack: no host, pending: false } }
      - response: { type: ServiceEntry, version: "9", nonce: c }
      - accept: c
      - request: { type: ServiceEntry, version: "9", nonce: c, node: true }

  - title: NACKs with an empty version if nothing was accepted
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "7", nonce: a }
      - refuse: { nonce: a, message: "no" }
      - request: { type: ServiceEntry, nonce: a, node: true, error: { code: 3, message: "no" } }

  - title: repeats names in every request of their type
    types: [{ type: EDS, names: [a, b] }]
    steps:
      - request: { type: EDS, version: unknown, names: [a, b], node: true }
      - response: { type: EDS, version: "1", nonce: n }
      - accept: n
      - request: { type: EDS, version: "1", nonce: n, names: [a, b], node: true }
      - status: { EDS: { names: 2, version: "1" } }

  - title: tracks nonces and versions per type
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - request: { type: Gateway }
      - response: { type: Gateway, version: g1, nonce: same }
      - response: { type: ServiceEntry, version: s1, nonce: same }
      - accept: { type: ServiceEntry, nonce: same }
      - refuse: { type: Gateway, nonce: same, message: "no" }
      - request: { type: ServiceEntry, version: s1, nonce: same, node: true }
      - request: { type: Gateway, nonce: same, node: true, error: { code: 3, message: "no" } }

  - title: answers pipelined responses in the order in which they are settled
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - response: { type: ServiceEntry, version: "2", nonce: b }
      - status: { ServiceEntry: { pending: true } }
      - accept: a
      - refuse: { nonce: b, message: "no" }
      - request: { type: ServiceEntry, version: "1", nonce: a, node: true }
      - request: { type: ServiceEntry, version: "1", nonce: b, node: true, error: { code: 3, message: "no" } }

  - title: keeps the version of a queued ACK
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - accept: a
      - response: { type: ServiceEntry, version: "2", nonce: b }
      - accept: b
      - request: { type: ServiceEntry, version: "1", nonce: a, node: true }
      - request: { type: ServiceEntry, version: "2", nonce: b, node: true }

  - title: sends ACKs before initial requests for other types
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - accept: a
      - request: { type: ServiceEntry, version: "1", nonce: a, node: true }
      - request: { type: Gateway }

  - title: does not answer a type that is unsubscribed or not yet requested
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: Sidecar, version: "1", nonce: a, means: unasked }
      - response: { type: Gateway, version: "1", nonce: a, means: unasked }
      - request: { type: Gateway }
      - request: nothing

  - title: rejects a response without a nonce, since its ACK would be a new request
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: "", means: has no nonce }
      - request: nothing

  - title: rejects a response that reuses a pending nonce
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - response: { type: ServiceEntry, version: "2", nonce: a, means: of a pending response }

  - title: accepts an empty version
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "", nonce: a }
      - accept: a
      - request: { type: ServiceEntry, nonce: a, node: true }
      - status: { ServiceEntry: { version: "", acks: 1 } }

  - title: requests each type after the previous one is answered in one-by-one mode
    types: [ServiceEntry, Gateway, Sidecar]
    oneByOne: true
    steps:
      - request: { type: ServiceEntry, node: true }
      - request: nothing
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - request: { type: Gateway }
      - accept: a
      - request: { type: ServiceEntry, version: "1", nonce: a, node: true }
      - request: nothing
      - goOn: true
      - request: { type: Sidecar }
      - status: { ServiceEntry: { answered: true }, Gateway: { asked: true, answered: false } }

  - title: requests an added type once, after the others
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - ask: Sidecar
      - ask: ServiceEntry
      - response: { type: Sidecar, version: "1", nonce: a, means: unasked }
      - request: { type: Gateway }
      - request: { type: Sidecar }
      - request: nothing
      - response: { type: Sidecar, version: "1", nonce: a }

  - title: sends changed names with the last accepted version and last answered nonce
    types: [{ type: EDS, names: [a] }]
    steps:
      - request: { type: EDS, version: unknown, names: [a], node: true }
      - response: { type: EDS, version: "1", nonce: m }
      - accept: m
      - request: { type: EDS, version: "1", nonce: m, names: [a], node: true }
      - response: { type: EDS, version: "2", nonce: n }
      - refuse: { nonce: n, message: "no" }
      - request: { type: EDS, version: "1", nonce: n, names: [a], node: true, error: { code: 3, message: "no" } }
      - rename: { EDS: [a, b] }
      - request: { type: EDS, version: "1", nonce: n, names: [a, b] }
      - request: nothing
      - rename: { EDS: [] }
      - request: { type: EDS, version: "1", nonce: n }
      - request: nothing

  - title: sends changed names with the next ACK while a response is pending
    types: [{ type: EDS, names: [a] }]
    steps:
      - request: { type: EDS, version: unknown, names: [a], node: true }
      - response: { type: EDS, version: "1", nonce: m }
      - rename: { EDS: [b] }
      - request: nothing
      - accept: m
      - request: { type: EDS, version: "1", nonce: m, names: [b], node: true }
      - request: nothing

  - title: repeats the first request if names change after it and before any response
    types: [{ type: EDS, names: [a] }]
    steps:
      - rename: { EDS: [b] }
      - request: { type: EDS, version: unknown, names: [b], node: true }
      - rename: { EDS: [b, c] }
      - request: { type: EDS, names: [b, c] }

  - title: sends no request if names are unchanged
    types: [{ type: EDS, names: [a, b] }]
    steps:
      - request: { type: EDS, version: unknown, names: [a, b], node: true }
      - rename: { EDS: [a, b] }
      - request: nothing

  - title: delays a named type until it has a name, since no names would be a wildcard
    types: [{ type: EDS, names: [] }, Gateway]
    steps:
      - request: { type: Gateway, node: true }
      - request: nothing
      - response: { type: EDS, version: "1", nonce: m, means: unasked }
      - rename: { EDS: [a] }
      - request: { type: EDS, version: unknown, names: [a] }
      - request: nothing
