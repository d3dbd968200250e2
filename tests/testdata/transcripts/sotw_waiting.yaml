protocol: sotw
transcripts:
  - title: resends a name that is dropped and added again while a push is in flight
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1, b@1] }
      - client: { names: [a, b] }
      - server: { nonce: n1, full: [a@1, b@1] }
      - client: { ack: n1 }
      - state: { EDS: [a@1, b@2] }
      - server: { nonce: n2, full: [a@1, b@2] }
      - client: { nonce: n1, names: [b] }
      - server: nothing
      - client: { ack: n2, names: [a, b] }
      - server: { nonce: n3, full: [a@1, b@2] }

  - title: does not wait for the ACK of a push that crossed the last unsubscribe
    type: EDS
    kind: grpc
    steps:
      - state: { EDS: [a@1] }
      - client: { names: [a] }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1 }
      - state: { EDS: [a@2] }
      - server: { nonce: n2, full: [a@2] }
      - client: { nonce: n1, names: [] }
      - client: { nonce: n1, names: [a] }
      - server: { nonce: n3, full: [a@2] }

  - title: serves the endpoints of a deleted cluster until its CDS push is answered
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - state: { CDS: [], EDS: [] }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - server: { nonce: n3, type: CDS, full: [] }

  - title: never empties the endpoints that a client may have from an earlier stream
    type: EDS
    kind: envoy
    steps:
      - state: { EDS: [a@1] }
      - client: { names: [a, gone], version: old }
      - server: { nonce: n1, full: [a@1] }
      - client: { ack: n1 }
      - server: nothing

  - title: ends the warming of a reconnected Envoy once its routes are current
    kind: envoy
    steps:
      - state: { CDS: [a@1, dns@1], EDS: [a@1], LDS: [l@1], RDS: [r@1] }
      - client: { type: EDS, names: [a, dns, gone], version: old }
      - server: { nonce: n1, type: EDS, full: [a@1] }
      - client: { type: LDS, version: old }
      - server: { nonce: n2, type: LDS, full: [l@1] }
      - client: { type: RDS, names: [r], version: old }
      - server: { nonce: n3, type: RDS, full: [r@1] }
      - client: { type: EDS, ack: n1 }
      - client: { type: LDS, ack: n2 }
      - server: nothing
      - client: { type: RDS, ack: n3 }
      - server: { nonce: n4, type: EDS, full: [a@1, gone@empty] }
      - client: { type: CDS, version: old }
      - server: { nonce: n5, type: CDS, full: [a@1, dns@1] }

  - title: sends empty routes only to a client that has the current listeners
    kind: envoy
    steps:
      - state: { LDS: [l@1], RDS: [] }
      - client: { type: LDS }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: RDS, names: [static] }
      - server: { nonce: n2, type: RDS, full: [] }
      - client: { type: RDS, ack: n2 }
      - server: nothing
      - client: { type: LDS, ack: n1 }
      - server: { nonce: n3, type: RDS, full: [static@empty] }
