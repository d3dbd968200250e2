protocol: delta
transcripts:
  - title: replaces a cluster in the order new cluster, endpoints, routes, removal
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - client: { type: EDS, subscribe: [a] }
      - client: { type: LDS }
      - client: { type: RDS, subscribe: [r] }
      - server: { nonce: n1, type: CDS, changed: [a@1] }
      - server: { nonce: n2, type: EDS, changed: [a@1] }
      - server: { nonce: n3, type: LDS, changed: [l@1] }
      - server: { nonce: n4, type: RDS, changed: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - client: { type: LDS, ack: n3 }
      - client: { type: RDS, ack: n4 }
      - state: { CDS: [b@1], EDS: [b@1], RDS: [r@b] }
      - server: { nonce: n5, type: CDS, changed: [b@1] }
      - client: { type: EDS, subscribe: [b] }
      - server: { nonce: n6, type: EDS, changed: [b@1] }
      - client: { type: CDS, ack: n5 }
      - transition: clusters
      - client: { type: EDS, ack: n6 }
      - server: { nonce: n7, type: RDS, changed: [r@b] }
      - client: { type: RDS, ack: n7 }
      - server: { nonce: n8, type: CDS, removed: [a] }
      - server: { nonce: n9, type: EDS, removed: [a] }
      - transition: none

  - title: delays routes for a NACKed cluster until the transition times out
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - client: { type: RDS, subscribe: [r] }
      - server: { nonce: n1, type: CDS, changed: [a@1] }
      - server: { nonce: n2, type: RDS, changed: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, b@1], RDS: [r@b] }
      - server: { nonce: n3, type: CDS, changed: [b@1] }
      - client: { type: CDS, nack: n3 }
      - server: nothing
      - expire: true
      - server: { nonce: n4, type: RDS, changed: [r@b] }

  - title: waits for an EDS request before routing to a cluster that switches to EDS
    kind: envoy
    steps:
      - state: { CDS: [a@1, b@dns], EDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - client: { type: EDS, subscribe: [a] }
      - client: { type: RDS, subscribe: [r] }
      - server: { nonce: n1, type: CDS, changed: [a@1, b@dns] }
      - server: { nonce: n2, type: EDS, changed: [a@1] }
      - server: { nonce: n3, type: RDS, changed: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - client: { type: RDS, ack: n3 }
      - state: { CDS: [a@1, b@eds], EDS: [a@1, b@1], RDS: [r@b] }
      - server: { nonce: n4, type: CDS, changed: [b@eds] }
      - client: { type: CDS, ack: n4 }
      - server: nothing
      - client: { type: EDS, subscribe: [b] }
      - server: { nonce: n5, type: EDS, changed: [b@1] }
      - client: { type: EDS, ack: n5 }
      - server: { nonce: n6, type: RDS, changed: [r@b] }

  - title: resumes from a reconnecting client's state and sends missed changes in type order
    kind: envoy
    steps:
      - state: { CDS: [b@1], EDS: [b@1], LDS: [l@1], RDS: [r@b] }
      - client: { type: RDS, subscribe: [r], versions: { r: a } }
      - client: { type: LDS, versions: { l: "1" } }
      - client: { type: EDS, subscribe: [a], versions: { a: "1" } }
      - client: { type: CDS, versions: { a: "1" } }
      - server: { nonce: n1, type: CDS, changed: [b@1] }
      - server: { nonce: n2, type: EDS, changed: [], removed: [a] }
      - server: nothing
      - client: { type: EDS, ack: n2 }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, subscribe: [b] }
      - server: { nonce: n3, type: EDS, changed: [b@1] }
      - transition: clusters
      - client: { type: EDS, ack: n3 }
      - server: { nonce: n4, type: LDS, changed: [] }
      - server: { nonce: n5, type: RDS, changed: [r@b] }
      - client: { type: LDS, ack: n4 }
      - transition: routes
      - client: { type: RDS, ack: n5 }
      - transition: none
      - server: { nonce: n6, type: CDS, removed: [a] }
      - server: nothing

  - title: does not wait if a client reconnects with up-to-date clusters
    kind: envoy
    steps:
      - state: { CDS: [a@2], EDS: [a@1], LDS: [l@2], RDS: [r@2] }
      - client: { type: CDS, versions: { a: "1" } }
      - client: { type: EDS, subscribe: [a], versions: { a: "1" } }
      - client: { type: LDS, versions: { l: "1" } }
      - transition: none
      - server: { nonce: n1, type: CDS, changed: [a@2] }
      - server: { nonce: n2, type: EDS, changed: [a@1] }
      - server: { nonce: n3, type: LDS, changed: [l@2] }

  - title: removes old resources on timeout if a reconnecting client requests no routes
    kind: envoy
    steps:
      - state: { CDS: [b@1], RDS: [r@b] }
      - client: { type: CDS, versions: { a: "1" } }
      - server: { nonce: n1, type: CDS, changed: [b@1] }
      - client: { type: CDS, ack: n1 }
      - server: nothing
      - transition: removal
      - expire: true
      - server: { nonce: n2, type: CDS, removed: [a] }

  - title: sends deltas for snapshots published mid-transition and removes the old cluster last
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - client: { type: RDS, subscribe: [r] }
      - server: { nonce: n1, type: CDS, changed: [a@1] }
      - server: { nonce: n2, type: RDS, changed: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [b@1], RDS: [r@b] }
      - server: { nonce: n3, type: CDS, changed: [b@1] }
      - state: { CDS: [b@2, c@1], RDS: [r@b] }
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n4, type: CDS, changed: [b@2, c@1] }
      - client: { type: CDS, ack: n4 }
      - server: { nonce: n5, type: RDS, changed: [r@b] }
      - client: { type: RDS, ack: n5 }
      - server: { nonce: n6, type: CDS, removed: [a] }

  - title: resends endpoints that were briefly missing when their cluster changed
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, changed: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, subscribe: [a] }
      - server: { nonce: n2, type: EDS, changed: [a@1] }
      - state: { CDS: [a@2], EDS: [] }
      - server: { nonce: n3, type: CDS, changed: [a@2] }
      - state: { CDS: [a@2], EDS: [a@1] }
      - client: { type: EDS, ack: n2 }
      - server: { nonce: n4, type: EDS, changed: [a@1] }

  - title: delays routes for a reported cluster that stops using EDS before it has endpoints
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1] }
      - client: { type: CDS, versions: { a: "1" } }
      - server: { nonce: n1, type: CDS }
      - state: { CDS: [a@2], EDS: [], RDS: [r@a] }
      - client: { type: RDS, subscribe: [r] }
      - server: nothing
      - client: { type: CDS, ack: n1 }
      - server: { nonce: n2, type: CDS, changed: [a@2] }
      - client: { type: CDS, ack: n2 }
      - server: { nonce: n3, type: RDS, changed: [r@a] }

  - title: keeps the endpoints of a changed and then deleted cluster on a resumed stream
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], LDS: [l@1], RDS: [] }
      - client: { type: CDS, versions: { a: "1" } }
      - server: { nonce: n1, type: CDS, changed: [] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, subscribe: [a] }
      - server: { nonce: n2, type: EDS, changed: [a@1] }
      - client: { type: EDS, ack: n2 }
      - client: { type: LDS }
      - server: { nonce: n3, type: LDS, changed: [l@1] }
      - client: { type: LDS, ack: n3 }
      - state: { CDS: [a@2], EDS: [a@1], LDS: [], RDS: [] }
      - state: { CDS: [], EDS: [], LDS: [], RDS: [] }
      - server: { nonce: n4, type: CDS, changed: [a@2] }
      - server: { nonce: n5, type: EDS, changed: [a@1] }
      - server: { nonce: n6, type: LDS, changed: [], removed: [l] }

  - title: keeps a route back while its cluster waits behind a warming one
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, changed: [a@1] }
      - client: { type: RDS, subscribe: [r] }
      - server: { nonce: n2, type: RDS, changed: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, slow@1], RDS: [r@a+slow] }
      - server: { nonce: n3, type: CDS, changed: [slow@1] }
      - state: { CDS: [b@1, slow@1], RDS: [r@b+slow] }
      - expire: true
      - server: { nonce: n4, type: RDS, changed: [r@a+slow] }
      - client: { type: RDS, ack: n4 }
      - expire: true
      - expire: true
      - server: nothing
      - transition: clusters
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n5, type: CDS, changed: [b@1] }
      # The cluster has only just been sent, so it gets a whole timeout to warm.
      - expire: true
      - server: nothing
      - client: { type: CDS, ack: n5 }
      - server: { nonce: n6, type: RDS, changed: [r@b+slow] }
      - client: { type: RDS, ack: n6 }
      - server: { nonce: n7, type: CDS, removed: [a] }
      - transition: none

  - title: after a timeout, only routes to unsent clusters wait for a warming cluster
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, changed: [a@1] }
      - client: { type: RDS, subscribe: [r] }
      - server: { nonce: n2, type: RDS, changed: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, slow@1], RDS: [r@a+slow] }
      - server: { nonce: n3, type: CDS, changed: [slow@1] }
      - expire: true
      - server: { nonce: n4, type: RDS, changed: [r@a+slow] }
      - client: { type: RDS, ack: n4 }
      - transition: none
      - state: { CDS: [b@1, slow@1], RDS: [r@b+slow] }
      - expire: true
      - expire: true
      - server: nothing
      - state: { CDS: [a@1, slow@1], RDS: [r@slow+a] }
      - expire: true
      - server: { nonce: n5, type: RDS, changed: [r@slow+a] }
      - transition: none
