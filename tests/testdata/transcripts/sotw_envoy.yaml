protocol: sotw
transcripts:
  - title: sends a snapshot's changes in the order CDS, EDS, LDS, RDS
    kind: envoy
    steps:
      - state: { CDS: [c@1], EDS: [c@1], LDS: [l@1], RDS: [r@1] }
      - client: { type: RDS, names: [r] }
      - client: { type: LDS }
      - client: { type: EDS, names: [c] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [c@1] }
      - server: { nonce: n2, type: EDS, full: [c@1] }
      - server: { nonce: n3, type: LDS, full: [l@1] }
      - server: { nonce: n4, type: RDS, full: [r@1] }
      - client: { type: RDS, ack: n4 }
      - client: { type: LDS, ack: n3 }
      - client: { type: EDS, ack: n2 }
      - client: { type: CDS, ack: n1 }
      - state: { CDS: [c@2], EDS: [c@2], LDS: [l@2], RDS: [r@2] }
      - server: { nonce: n5, type: CDS, full: [c@2] }
      - server: { nonce: n6, type: EDS, full: [c@2] }
      - server: { nonce: n7, type: LDS, full: [l@2] }
      - server: { nonce: n8, type: RDS, full: [r@2] }

  - title: resends the endpoints of a changed cluster so that it finishes warming
    kind: envoy
    steps:
      - state: { CDS: [c@1, d@1], EDS: [c@1, d@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [c@1, d@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, names: [c, d] }
      - server: { nonce: n2, type: EDS, full: [c@1, d@1] }
      - client: { type: EDS, ack: n2 }
      - server: nothing
      - state: { CDS: [c@2, d@1] }
      - server: { nonce: n3, type: CDS, full: [c@2, d@1] }
      - server: { nonce: n4, type: EDS, full: [c@1, d@1], sameVersionAs: n2 }
      - client: { type: CDS, ack: n3 }
      - client: { type: EDS, ack: n4 }
      - server: nothing

  - title: resends endpoints after their pending ACK if the cluster changed meanwhile
    kind: envoy
    steps:
      - state: { CDS: [c@1], EDS: [c@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [c@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, names: [c] }
      - server: { nonce: n2, type: EDS, full: [c@1] }
      - state: { CDS: [c@2] }
      - server: { nonce: n3, type: CDS, full: [c@2] }
      - client: { type: EDS, ack: n2 }
      - server: { nonce: n4, type: EDS, full: [c@1] }

  - title: does not resend the endpoints of unchanged clusters
    kind: envoy
    steps:
      - state: { CDS: [c@1, d@1], EDS: [c@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [c@1, d@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, names: [c] }
      - server: { nonce: n2, type: EDS, full: [c@1] }
      - client: { type: EDS, ack: n2 }
      - server: nothing
      - state: { CDS: [c@1, d@2] }
      - server: { nonce: n3, type: CDS, full: [c@1, d@2] }

  - title: answers a second EDS request without delay
    kind: envoy
    steps:
      - state: { CDS: [ads@1], EDS: [ads@1, static@1] }
      - client: { type: EDS, names: [static] }
      - server: { nonce: n1, type: EDS, full: [static@1] }
      - client: { type: EDS, ack: n1 }
      - client: { type: CDS }
      - server: { nonce: n2, type: CDS, full: [ads@1] }
      - client: { type: EDS, nonce: n1, names: [static, ads] }
      - server: { nonce: n3, type: EDS, full: [ads@1, static@1] }

  - title: accepts an ACK that arrives after the next type's request
    kind: envoy
    steps:
      - state: { CDS: [c@1], EDS: [c@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [c@1] }
      - client: { type: EDS, names: [c] }
      - server: { nonce: n2, type: EDS, full: [c@1] }
      - client: { type: CDS, ack: n1, means: [ack n1] }
      - client: { type: EDS, ack: n2, means: [ack n2] }
      - server: nothing
