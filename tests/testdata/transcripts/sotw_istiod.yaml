protocol: sotw
transcripts:
  - title: answers all of istiod's initial requests, each with its own nonce, even if empty
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { type: core/v1alpha1/MeshConfig, nonce: "2026-01-01T00:00:00Z" }
      - client: { type: AuthorizationPolicy, nonce: "2026-01-01T00:00:01Z" }
      - client: { type: ServiceEntry, nonce: "2026-01-01T00:00:02Z" }
      - client: { type: newthing.istio.io/v1/Thing, nonce: "2026-01-01T00:00:03Z" }
      - server: { nonce: n1, type: core/v1alpha1/MeshConfig, full: [] }
      - server: { nonce: n2, type: AuthorizationPolicy, full: [] }
      - server: { nonce: n3, full: [shop/a@1, shop/b@1] }
      - server: { nonce: n4, type: newthing.istio.io/v1/Thing, full: [] }
      - client: { ack: n3, means: [ack n3] }
      - client: { type: core/v1alpha1/MeshConfig, ack: n1, means: [ack n1] }
      - server: nothing

  - title: answers every version of a kind under the requested type URL
    type: networking.istio.io/v1alpha3/ServiceEntry
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { type: networking.istio.io/v1beta1/ServiceEntry }
      - server: { nonce: n2, type: networking.istio.io/v1beta1/ServiceEntry, full: [shop/a@1] }
      - client: { type: networking.istio.io/v1/ServiceEntry }
      - server: { nonce: n3, type: networking.istio.io/v1/ServiceEntry, full: [shop/a@1] }

  - title: omits a removed service from the next full state
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/b@1] }
      - server: { nonce: n2, full: [shop/b@1] }

  - title: keeps versions across a restart so that istiod applies nothing
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { nonce: t1 }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - stream: new
      - client: { nonce: t2 }
      - server: { nonce: m1, full: [shop/a@1], sameVersionAs: n1 }
      - client: { ack: m1 }
      - server: nothing

  - title: rejects unserved types by name so that an Envoy keeps its configuration
    steps:
      - state: { ServiceEntry: [] }
      - client:
          type: type.googleapis.com/envoy.config.cluster.v3.Cluster
          ends:
            code: INVALID_ARGUMENT
            message: '"type.googleapis.com/envoy.config.cluster.v3.Cluster" is not served'
      - client: { type: "", ends: { code: INVALID_ARGUMENT, message: type_url } }
      - client:
          type: x.example.com/v1/Y
          ends: { code: INVALID_ARGUMENT, message: networking.istio.io/v1/ServiceEntry }

  - title: sends the Istio kind that has waited longest first
    steps:
      - state: { ServiceEntry: [], Gateway: [] }
      - client: { type: Gateway }
      - client: { type: ServiceEntry }
      - server: { nonce: n1, type: Gateway, full: [] }
      - server: { nonce: n2, type: ServiceEntry, full: [] }
      - client: { type: Gateway, ack: n1 }
      - client: { type: ServiceEntry, ack: n2 }
      - server: nothing
      - state: { ServiceEntry: [shop/a@1] }
      - state: { ServiceEntry: [shop/a@2], Gateway: [shop/g@1] }
      - server: { nonce: n3, type: ServiceEntry, full: [shop/a@2] }
      - server: { nonce: n4, type: Gateway, full: [shop/g@1] }
