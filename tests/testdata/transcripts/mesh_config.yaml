protocol: mesh-config
transcripts:
  - title: sends the full state by message type to an Istio 1.0 sink, and again on change
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { type: type.googleapis.com/istio.networking.v1alpha3.ServiceEntry, means: [opened] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, version: whatever it says, means: [ack n1] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2], newVersion: true }

  - title: serves an Istio 1.1 sink by collection
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { type: istio/networking/v1alpha3/serviceentries, means: [opened] }
      - server: { nonce: n1, type: istio/networking/v1alpha3/serviceentries, full: [shop/a@1] }
      - client: { type: istio/networking/v1alpha3/serviceentries, ack: n1, means: [ack n1] }

  - title: answers every type in request order, including unknown and empty ones
    steps:
      - state: { ServiceEntry: [shop/a@1], Gateway: [shop/g@1] }
      - client: { type: type.googleapis.com/istio.mixer.v1.config.client.QuotaSpec }
      - client: { type: Gateway }
      - client: { type: type.googleapis.com/istio.rbac.v1alpha1.ServiceRole }
      - client: {}
      - server: { nonce: n1, type: type.googleapis.com/istio.mixer.v1.config.client.QuotaSpec, full: [] }
      - server: { nonce: n2, type: Gateway, full: [shop/g@1] }
      - server: { nonce: n3, type: type.googleapis.com/istio.rbac.v1alpha1.ServiceRole, full: [] }
      - server: { nonce: n4, full: [shop/a@1] }

  - title: rejects unknown types if configured and lists the supported ones
    unknownCollection: error
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client:
          type: type.googleapis.com/istio.rbac.v1alpha1.ServiceRole
          ends:
            code: INVALID_ARGUMENT
            message: "supported types: type.googleapis.com/istio.networking.v1alpha3.ServiceEntry"

  - title: requires a type URL
    steps:
      - state: { ServiceEntry: [] }
      - client: { type: "", ends: { code: INVALID_ARGUMENT, message: type_url is required } }

  - title: detects a NACK by its error, not its version, and parks the resource
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@1] }
      - client: { nack: n2, version: the version refused, code: 0, means: ["nack n2: no (0) [shop/a]"] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n3, full: [shop/a@1, shop/b@2] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/a@3, shop/b@2] }
      - server: { nonce: n4, full: [shop/a@3, shop/b@2] }

  - title: keeps one push in flight, merges changes and ignores a stale nonce
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2] }
      - state: { ServiceEntry: [shop/a@3] }
      - server: nothing
      - client: { ack: n1 }
      - server: { nonce: n2, full: [shop/a@3] }
      - client: { ack: n1, means: [stale n1] }
      - server: nothing

  - title: answers a sink that reconnects with the current version
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - stream: new
      - client: { nonce: n1, version: what n1 said, means: [opened] }
      - server: { nonce: m1, full: [shop/a@1], sameVersionAs: n1 }

  - title: sends nothing before the first snapshot
    steps:
      - client: {}
      - server: nothing
      - state: { ServiceEntry: [] }
      - server: { nonce: n1, full: [] }
