variant: sotw
transcripts:
  - title: the first request of a type has neither version nor nonce; the node goes along once
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - request: { type: Gateway }
      - request: nothing

  - title: an ACK has the version of the response and its nonce, with the node as istiod does
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "7", nonce: a }
      - request: nothing
      - accept: a
      - request: { type: ServiceEntry, version: "7", nonce: a, node: true }
      - request: nothing

  - title: a NACK has the version accepted before, the nonce refused and why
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

  - title: a NACK before anything was accepted has an empty version
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "7", nonce: a }
      - refuse: { nonce: a, message: "no" }
      - request: { type: ServiceEntry, nonce: a, node: true, error: { code: 3, message: "no" } }

  - title: names are said in every request of their type
    types: [{ type: EDS, names: [a, b] }]
    steps:
      - request: { type: EDS, names: [a, b], node: true }
      - response: { type: EDS, version: "1", nonce: n }
      - accept: n
      - request: { type: EDS, version: "1", nonce: n, names: [a, b], node: true }
      - status: { EDS: { names: 2, version: "1" } }

  - title: nonces and versions are each type's own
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

  - title: every response is answered, in the order of the verdicts, though the server did not wait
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

  - title: an ACK that waits to be written keeps the version it was made with
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - accept: a
      - response: { type: ServiceEntry, version: "2", nonce: b }
      - accept: b
      - request: { type: ServiceEntry, version: "1", nonce: a, node: true }
      - request: { type: ServiceEntry, version: "2", nonce: b, node: true }

  - title: answers go before types that were not asked for yet
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - accept: a
      - request: { type: ServiceEntry, version: "1", nonce: a, node: true }
      - request: { type: Gateway }

  - title: a type never asked for is not answered, nor one whose request was not made yet
    types: [ServiceEntry, Gateway]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: Sidecar, version: "1", nonce: a, means: unasked }
      - response: { type: Gateway, version: "1", nonce: a, means: unasked }
      - request: { type: Gateway }
      - request: nothing

  - title: a response without a nonce cannot be answered, since that would be a new request
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: "", means: has no nonce }
      - request: nothing

  - title: a nonce that waits for its answer must not come again
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "1", nonce: a }
      - response: { type: ServiceEntry, version: "2", nonce: a, means: of a pending response }

  - title: an empty version is a version like others
    types: [ServiceEntry]
    steps:
      - request: { type: ServiceEntry, node: true }
      - response: { type: ServiceEntry, version: "", nonce: a }
      - accept: a
      - request: { type: ServiceEntry, nonce: a, node: true }
      - status: { ServiceEntry: { version: "", acks: 1 } }

  - title: one by one, a type is asked for when the one before was answered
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

  - title: a further type is asked for after the others, and only once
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

  - title: other names go with the version accepted last and the nonce answered last
    types: [{ type: EDS, names: [a] }]
    steps:
      - request: { type: EDS, names: [a], node: true }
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

  - title: an answer that is due brings other names along, and nothing else does while a response waits
    types: [{ type: EDS, names: [a] }]
    steps:
      - request: { type: EDS, names: [a], node: true }
      - response: { type: EDS, version: "1", nonce: m }
      - rename: { EDS: [b] }
      - request: nothing
      - accept: m
      - request: { type: EDS, version: "1", nonce: m, names: [b], node: true }
      - request: nothing

  - title: other names before any response are the first request again; before that request they are its names
    types: [{ type: EDS, names: [a] }]
    steps:
      - rename: { EDS: [b] }
      - request: { type: EDS, names: [b], node: true }
      - rename: { EDS: [b, c] }
      - request: { type: EDS, names: [b, c] }

  - title: the same names again are no request
    types: [{ type: EDS, names: [a, b] }]
    steps:
      - request: { type: EDS, names: [a, b], node: true }
      - rename: { EDS: [a, b] }
      - request: nothing

  - title: a type asked for by name is asked for once there is a name, since no name would mean all
    types: [{ type: EDS, names: [] }, Gateway]
    steps:
      - request: { type: Gateway, node: true }
      - request: nothing
      - response: { type: EDS, version: "1", nonce: m, means: unasked }
      - rename: { EDS: [a] }
      - request: { type: EDS, names: [a] }
      - request: nothing
