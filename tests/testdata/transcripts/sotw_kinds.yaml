protocol: sotw
transcripts:
  - title: rejects istiod's request for an Envoy type with the cause and remedy
    kind: istio
    steps:
      - state: { CDS: [c@1], ServiceEntry: [shop/a@1] }
      - client: { type: CDS, ends: { code: INVALID_ARGUMENT, message: GENERATOR=api } }
      - client: { type: EDS, ends: { code: INVALID_ARGUMENT, message: "`as: envoy`" } }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }

  - title: serves Istio types to an Envoy and lists supported types on an unknown one
    kind: envoy
    steps:
      - state: { CDS: [c@1], ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { type: CDS }
      - server: { nonce: n2, type: CDS, full: [c@1] }
      - client:
          type: type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig
          ends: { code: INVALID_ARGUMENT, message: treated as envoy }

  - title: sends a gRPC client only the resources that it names, for every type
    kind: grpc
    steps:
      - state: { CDS: [c@1, d@1], LDS: [l@1] }
      - client: { type: LDS, names: [] }
      - server: nothing
      - client: { type: LDS, names: ["*"] }
      - server: nothing
      - client: { type: LDS, names: [l] }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: CDS, names: [d] }
      - server: { nonce: n2, type: CDS, full: [d@1] }
      - client: { type: LDS, ack: n1 }
      - client: { type: CDS, ack: n2, names: [] }
      - state: { CDS: [c@2, d@2] }
      - server: nothing

  - title: answers a gRPC client's request for a missing resource before its timer fires
    kind: grpc
    steps:
      - state: { CDS: [], LDS: [] }
      - client: { type: LDS, names: ["shop:80"] }
      - server: { nonce: n1, type: LDS, full: [] }

  - title: sends nothing until the view exists, since an empty response would delete resources
    kind: envoy
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { type: CDS }
      - client: { type: EDS, names: [c] }
      - server: nothing
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - state: { CDS: [], EDS: [c@1] }
      - server: { nonce: n2, type: CDS, full: [] }
      - server: { nonce: n3, type: EDS, full: [c@1] }

  - title: answers every name that Dubbo requests, even if it does not exist
    kind: dubbo
    steps:
      - state: { LDS: [l@1], RDS: [r@1], EDS: [c@1] }
      - client: { type: LDS }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n1 }
      - client: { type: RDS, names: [r, x] }
      - server: { nonce: n2, type: RDS, full: [r@1, x@empty] }
      - client: { type: RDS, ack: n2 }
      - client: { type: EDS, names: [d] }
      - server: { nonce: n3, type: EDS, full: [d@empty] }
      - client: { type: EDS, ack: n3, names: [d, c] }
      - server: { nonce: n4, type: EDS, full: [c@1, d@empty] }
      - client: { type: EDS, ack: n4 }
      - server: nothing
      - state: { EDS: [c@1, d@1] }
      - server: { nonce: n5, type: EDS, full: [c@1, d@1] }
      - client: { type: EDS, ack: n5 }
      - state: { EDS: [d@1] }
      - server: { nonce: n6, type: EDS, full: [c@empty, d@1] }

  - title: does not synthesize missing listeners or clusters for Dubbo
    kind: dubbo
    steps:
      - state: { LDS: [l@1], CDS: [] }
      - client: { type: LDS, names: [l, x] }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: CDS, names: [c] }
      - server: { nonce: n2, type: CDS, full: [] }

  - title: varies routes each time Dubbo re-requests them on a stream, or it hangs
    kind: dubbo
    steps:
      - state: { RDS: [r@1] }
      - client: { type: RDS, names: [r, x] }
      - server: { nonce: n1, type: RDS, full: [r@1, x@empty] }
      - client: { type: RDS, names: [r, x], means: [opened] }
      - server: { nonce: n2, type: RDS, full: ["r@1#2", "x@empty#2"], newVersion: true }
      - client: { type: RDS, ack: n2 }
      - server: nothing
      - client: { type: RDS }
      - server: { nonce: n3, type: RDS, full: ["r@1#3", "x@empty#3"], newVersion: true }
      - client: { type: RDS, ack: n3 }
      - state: { RDS: [r@2] }
      - server: { nonce: n4, type: RDS, full: ["r@2#3", "x@empty#3"] }
      - client: { type: RDS, ack: n4 }
      - stream: new
      - client: { type: RDS, names: [r] }
      - server: { nonce: m1, type: RDS, full: [r@2] }

  - title: sends Dubbo the same listeners and endpoints on every request
    kind: dubbo
    steps:
      - state: { LDS: [l@1], EDS: [c@1] }
      - client: { type: LDS }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: LDS }
      - server: { nonce: n2, type: LDS, full: [l@1], sameVersionAs: n1 }
      - client: { type: EDS, names: [c, d] }
      - server: { nonce: n3, type: EDS, full: [c@1, d@empty] }
      - client: { type: EDS }
      - server: { nonce: n4, type: EDS, full: [c@1, d@empty], sameVersionAs: n3 }

  - title: neither synthesizes resources nor varies routes for other clients
    kind: envoy
    steps:
      - state: { RDS: [r@1], EDS: [] }
      - client: { type: RDS, names: [r, x] }
      - server: { nonce: n1, type: RDS, full: [r@1] }
      - client: { type: RDS }
      - server: { nonce: n2, type: RDS, full: [r@1], sameVersionAs: n1 }

  - title: gives an Envoy an empty runtime layer, unless it has one from an earlier stream
    kind: envoy
    type: type.googleapis.com/envoy.service.runtime.v3.Runtime
    steps:
      - state: { CDS: [c@1] }
      - client: { names: [held], version: old }
      - server: { nonce: n1, full: [] }
      - client: { ack: n1, names: [held, new] }
      - server: { nonce: n2, full: [new@empty] }
