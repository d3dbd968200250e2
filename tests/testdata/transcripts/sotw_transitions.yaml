protocol: sotw
transcripts:
  - title: replaces a cluster in the order new cluster, endpoints, routes, removal
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - client: { type: LDS }
      - server: { nonce: n3, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n3 }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n4, type: RDS, full: [r@a] }
      - client: { type: RDS, ack: n4 }
      - transition: none
      - state: { CDS: [b@1], EDS: [b@1], LDS: [l@2], RDS: [r@b] }
      - transition: clusters
      - server: { nonce: n5, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n5 }
      - server: nothing
      - transition: clusters
      - client: { type: EDS, nonce: n2, names: [a, b] }
      - server: { nonce: n6, type: EDS, full: [a@1, b@1] }
      - client: { type: EDS, ack: n6 }
      - transition: routes
      - server: { nonce: n7, type: LDS, full: [l@2] }
      - server: { nonce: n8, type: RDS, full: [r@b] }
      - client: { type: RDS, ack: n8 }
      - server: nothing
      - client: { type: LDS, ack: n7 }
      - transition: none
      - server: { nonce: n9, type: CDS, full: [b@1] }
      - client: { type: CDS, ack: n9 }
      - client: { type: EDS, nonce: n6, names: [b] }
      - server: nothing

  - title: sends an endpoint-only change at once, even during a transition
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - client: { type: RDS, ack: n3 }
      - state: { EDS: [a@2], RDS: [r@a] }
      - transition: none
      - server: { nonce: n4, type: EDS, full: [a@2] }
      - client: { type: EDS, ack: n4 }
      - state: { CDS: [a@1, b@1], EDS: [a@2, b@1], RDS: [r@b] }
      - server: { nonce: n5, type: CDS, full: [a@1, b@1] }
      - state: { EDS: [a@3, b@1] }
      - server: { nonce: n6, type: EDS, full: [a@3] }
      - transition: clusters

  - title: waits only for the ACK of new clusters that do not use EDS
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [dns@1], RDS: [r@dns] }
      - server: { nonce: n3, type: CDS, full: [a@1, dns@1] }
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n4, type: RDS, full: [r@dns] }
      - client: { type: RDS, ack: n4 }
      - server: { nonce: n5, type: CDS, full: [dns@1] }

  - title: delays routes for a NACKed cluster until the transition times out
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [b@1], RDS: [r@b] }
      - server: { nonce: n3, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, nack: n3 }
      - server: nothing
      - transition: clusters
      - expire: true
      - transition: none
      - server: { nonce: n4, type: CDS, full: [] }
      - server: { nonce: n5, type: RDS, full: [r@b] }

  - title: extends a transition on a newer snapshot and keeps all clusters until routes catch up
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [b@1], RDS: [r@b] }
      - server: { nonce: n3, type: CDS, full: [a@1, b@1] }
      - state: { CDS: [c@1], RDS: [r@c] }
      - server: nothing
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n4, type: CDS, full: [a@1, b@1, c@1] }
      - server: { nonce: n5, type: RDS, full: [r@b] }
      - client: { type: CDS, ack: n4 }
      - transition: routes
      - server: nothing
      - client: { type: RDS, ack: n5 }
      - server: { nonce: n6, type: RDS, full: [r@c] }
      - client: { type: RDS, ack: n6 }
      - server: { nonce: n7, type: CDS, full: [c@1] }
      - transition: none

  - title: returns to the initial state when a transition is reverted
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [b@1], RDS: [r@b] }
      - server: { nonce: n3, type: CDS, full: [a@1, b@1] }
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n4, type: CDS, full: [a@1] }
      - transition: none

  - title: adds and removes clusters at once if routes do not change
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, b@1] }
      - transition: none
      - server: { nonce: n3, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n3 }
      - state: { CDS: [a@1] }
      - transition: none
      - server: { nonce: n4, type: CDS, full: [a@1] }

  - title: keeps an unreferenced cluster until the client has the new routes
    kind: envoy
    steps:
      - state: { CDS: [a@1, b@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1, b@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { RDS: [r@b] }
      - server: { nonce: n3, type: RDS, full: [r@b] }
      - state: { CDS: [b@1] }
      - transition: routes
      - server: nothing
      - client: { type: RDS, ack: n3 }
      - server: { nonce: n4, type: CDS, full: [b@1] }

  - title: skips transitions on a stream without a route subscription
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - state: { CDS: [b@1], EDS: [b@1], RDS: [r@b] }
      - transition: none
      - server: { nonce: n2, type: CDS, full: [b@1] }
      - client: { type: CDS, ack: n2 }
      - client: { type: EDS, names: [b] }
      - server: { nonce: n3, type: EDS, full: [b@1] }
      - client: { type: EDS, ack: n3 }
      - state: { CDS: [c@1], EDS: [c@1], LDS: [l@2], RDS: [r@c] }
      - transition: none
      - server: { nonce: n4, type: CDS, full: [c@1] }
      - server: nothing

  - title: applies transitions to a reconnecting client before it is sent routes
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [], LDS: [l@1], RDS: [r@a] }
      - client: { type: RDS, names: [r], version: "1" }
      - client: { type: LDS, version: "1" }
      - client: { type: CDS, version: "1" }
      - state: { CDS: [b@1], RDS: [r@b] }
      - transition: clusters
      - server: { nonce: n1, type: CDS, full: [a@1, b@1] }
      - server: { nonce: n2, type: LDS, full: [l@1] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: LDS, ack: n2 }
      - client: { type: RDS, ack: n3 }
      - server: { nonce: n4, type: RDS, full: [r@b] }

  - title: removes old resources only after a new listener has its routes
    kind: envoy
    steps:
      - state: { CDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: LDS }
      - server: { nonce: n2, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n2 }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: RDS, ack: n3 }
      - state: { CDS: [b@1], LDS: [l@2], RDS: [s@b] }
      - server: { nonce: n4, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n4 }
      - server: { nonce: n5, type: LDS, full: [l@2] }
      - client: { type: LDS, ack: n5 }
      - server: nothing
      - transition: removal
      - client: { type: RDS, nonce: n3, names: [r, s] }
      - server: { nonce: n6, type: RDS, full: [s@b] }
      - client: { type: RDS, ack: n6, names: [s] }
      - server: { nonce: n7, type: CDS, full: [b@1] }
      - transition: none

  - title: keeps a removed cluster while a gRPC client subscribes to it
    kind: grpc
    steps:
      - state: { CDS: [a@1], EDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: LDS, names: [l] }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, names: [a] }
      - server: { nonce: n3, type: CDS, full: [a@1] }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n4, type: EDS, full: [a@1] }
      - client: { type: LDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - client: { type: CDS, ack: n3 }
      - client: { type: EDS, ack: n4 }
      - state: { CDS: [b@1], EDS: [b@1], RDS: [r@b] }
      - server: { nonce: n5, type: RDS, full: [r@b] }
      - client: { type: RDS, ack: n5 }
      - transition: removal
      - client: { type: CDS, nonce: n3, names: [a, b] }
      - server: { nonce: n6, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n6 }
      - client: { type: EDS, nonce: n4, names: [a, b] }
      - server: { nonce: n7, type: EDS, full: [a@1, b@1] }
      - client: { type: EDS, ack: n7, names: [b] }
      - transition: removal
      - client: { type: CDS, nonce: n6, names: [b] }
      - transition: none
      - server: nothing

  - title: ignores clusters that a gRPC client does not subscribe to
    kind: grpc
    steps:
      - state: { CDS: [a@1, x@1], EDS: [a@1, x@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: LDS, names: [l] }
      - server: { nonce: n1, type: LDS, full: [l@1] }
      - client: { type: CDS, names: [a] }
      - server: { nonce: n2, type: CDS, full: [a@1] }
      - client: { type: LDS, ack: n1 }
      - client: { type: CDS, ack: n2 }
      - state: { CDS: [a@1, y@1], EDS: [a@1, y@1], LDS: [l@2] }
      - transition: none
      - server: { nonce: n3, type: LDS, full: [l@2] }

  - title: keeps removed endpoints until Dubbo has routes without them
    kind: dubbo
    steps:
      - state: { EDS: [a@1], RDS: [r@a] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n1, type: RDS, full: [r@a] }
      - client: { type: RDS, ack: n1 }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: EDS, ack: n2 }
      - state: { EDS: [b@1], RDS: [r@b] }
      - server: { nonce: n3, type: RDS, full: [r@b] }
      - server: nothing
      - client: { type: RDS, ack: n3 }
      - transition: none
      - server: { nonce: n4, type: EDS, full: [a@empty] }
      - client: { type: EDS, nonce: n2, names: [a, b] }
      - client: { type: EDS, ack: n4 }
      - server: { nonce: n5, type: EDS, full: [a@empty, b@1] }

  - title: delays routes for an earlier cluster that is still in flight
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - client: { type: RDS, ack: n3 }
      - state: { CDS: [a@1, b@1], EDS: [a@1, b@1] }
      - server: { nonce: n4, type: CDS, full: [a@1, b@1] }
      - state: { RDS: [r@b] }
      - transition: clusters
      - server: nothing
      - client: { type: CDS, ack: n4 }
      - server: nothing
      - client: { type: EDS, nonce: n2, names: [a, b] }
      - server: { nonce: n5, type: EDS, full: [a@1, b@1] }
      - client: { type: EDS, ack: n5 }
      - server: { nonce: n6, type: RDS, full: [r@b] }

  - title: waits again for a re-added cluster and its endpoints
    kind: envoy
    steps:
      - state: { CDS: [a@1, b@1], EDS: [a@1, b@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1, b@1] }
      - client: { type: EDS, names: [a, b] }
      - server: { nonce: n2, type: EDS, full: [a@1, b@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, ack: n2 }
      - client: { type: RDS, ack: n3 }
      - state: { CDS: [a@1], EDS: [a@1] }
      - server: { nonce: n4, type: CDS, full: [a@1] }
      - server: nothing
      - state: { CDS: [a@1, b@1], EDS: [a@1, b@1], RDS: [r@b] }
      - server: { nonce: n5, type: EDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n4 }
      - server: { nonce: n6, type: CDS, full: [a@1, b@1] }
      - client: { type: EDS, ack: n5 }
      - server: { nonce: n7, type: EDS, full: [a@1, b@1], sameVersionAs: n5 }
      - client: { type: CDS, ack: n6 }
      - transition: clusters
      - server: nothing
      - client: { type: EDS, ack: n7 }
      - server: { nonce: n8, type: RDS, full: [r@b] }

  - title: does not delay later route changes for an earlier NACK
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, bad@1] }
      - server: { nonce: n3, type: CDS, full: [a@1, bad@1] }
      - client: { type: CDS, nack: n3 }
      - server: nothing
      - state: { CDS: [a@1, b@1, bad@1], RDS: [r@b] }
      - server: { nonce: n4, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n4 }
      - server: { nonce: n5, type: RDS, full: [r@b] }
      - client: { type: RDS, ack: n5 }
      - transition: none

  - title: waits for the endpoints of an in-flight cluster that switches to EDS
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [b@dns], EDS: [], RDS: [r@b] }
      - server: { nonce: n3, type: CDS, full: [a@1, b@dns] }
      - state: { CDS: [b@eds], EDS: [b@1] }
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n4, type: CDS, full: [a@1, b@eds] }
      - client: { type: CDS, ack: n4 }
      - server: nothing
      - client: { type: EDS, names: [b] }
      - server: { nonce: n5, type: EDS, full: [b@1] }
      - client: { type: EDS, ack: n5 }
      - server: { nonce: n6, type: RDS, full: [r@b] }

  - title: keeps the clusters that a gRPC client with new routes still subscribes to
    kind: grpc
    steps:
      - state: { CDS: [a@1, b@1], EDS: [a@1, b@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n1, type: RDS, full: [r@a] }
      - client: { type: CDS, names: [a] }
      - server: { nonce: n2, type: CDS, full: [a@1] }
      - client: { type: RDS, ack: n1 }
      - client: { type: CDS, ack: n2 }
      - state: { RDS: [r@b] }
      - server: { nonce: n3, type: RDS, full: [r@b] }
      - client: { type: RDS, ack: n3 }
      - state: { CDS: [b@1], EDS: [b@1] }
      - transition: removal
      - server: nothing
      - client: { type: CDS, nonce: n2, names: [a, b] }
      - server: { nonce: n4, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n4, names: [b] }
      - transition: none
      - server: nothing

  - title: does not delay removal for an earlier listener NACK
    kind: envoy
    steps:
      - state: { CDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: LDS }
      - server: { nonce: n2, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n2 }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: RDS, ack: n3 }
      - state: { LDS: [busy@1, l@1] }
      - server: { nonce: n4, type: LDS, full: [busy@1, l@1] }
      - client: { type: LDS, nack: n4, message: address in use }
      - server: nothing
      - state: { CDS: [b@1], LDS: [busy@1, l@2], RDS: [r@b] }
      - server: { nonce: n5, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n5 }
      - server: { nonce: n6, type: LDS, full: [l@2] }
      - server: { nonce: n7, type: RDS, full: [r@b] }
      - client: { type: RDS, ack: n7 }
      - server: nothing
      - client: { type: LDS, ack: n6 }
      - server: { nonce: n8, type: CDS, full: [b@1] }
      - transition: none

  - title: keeps old resources until the timeout if a listener is NACKed mid-transition
    kind: envoy
    steps:
      - state: { CDS: [a@1], LDS: [l@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: LDS }
      - server: { nonce: n2, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n2 }
      - state: { CDS: [b@1], LDS: [l@2] }
      - server: { nonce: n3, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n4, type: LDS, full: [l@2] }
      - client: { type: LDS, nack: n4 }
      - server: nothing
      - transition: routes
      - expire: true
      - server: { nonce: n5, type: CDS, full: [b@1] }

  - title: delays routes that a new listener is about to request
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: EDS, ack: n2 }
      - client: { type: LDS }
      - server: { nonce: n3, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n3 }
      - state: { CDS: [b@1], EDS: [b@1], RDS: [r@b] }
      - transition: clusters
      - client: { type: RDS, names: [r] }
      - server: { nonce: n4, type: CDS, full: [a@1, b@1] }
      - server: { nonce: n5, type: RDS, full: [r@a] }

  - title: sends no empty EDS response for a cluster that stops using EDS
    kind: envoy
    steps:
      - state: { CDS: [a@1], EDS: [a@1] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: EDS, names: [a] }
      - server: { nonce: n2, type: EDS, full: [a@1] }
      - client: { type: EDS, ack: n2 }
      - state: { CDS: [a@2], EDS: [] }
      - server: { nonce: n3, type: CDS, full: [a@2] }
      - client: { type: CDS, ack: n3 }
      - server: nothing

  - title: keeps a cluster until the client has the routes that an earlier snapshot added
    kind: envoy
    steps:
      - state: { CDS: [a@1, b@1], LDS: [l@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1, b@1] }
      - client: { type: CDS, ack: n1 }
      - client: { type: LDS }
      - server: { nonce: n2, type: LDS, full: [l@1] }
      - client: { type: LDS, ack: n2 }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n3, type: RDS, full: [r@a] }
      - client: { type: RDS, ack: n3 }
      - state: { LDS: [l@2], RDS: [s@b] }
      - state: { CDS: [b@1] }
      - server: { nonce: n4, type: LDS, full: [l@2] }
      - client: { type: LDS, ack: n4 }
      - server: nothing
      - client: { type: RDS, nonce: n3, names: [r, s] }
      - server: { nonce: n5, type: RDS, full: [s@b] }
      - client: { type: RDS, ack: n5, names: [s] }
      - server: { nonce: n6, type: CDS, full: [b@1] }

  - title: keeps a route back while its cluster waits behind a warming one
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, slow@1], RDS: [r@a+slow] }
      - server: { nonce: n3, type: CDS, full: [a@1, slow@1] }
      - state: { CDS: [b@1, slow@1], RDS: [r@b+slow] }
      - expire: true
      - server: { nonce: n4, type: RDS, full: [r@a+slow] }
      - client: { type: RDS, ack: n4 }
      - expire: true
      - expire: true
      - server: nothing
      - transition: clusters
      - client: { type: CDS, ack: n3 }
      - server: { nonce: n5, type: CDS, full: [a@1, b@1, slow@1] }
      # The cluster has only just been sent, so it gets a whole timeout to warm.
      - expire: true
      - server: nothing
      - client: { type: CDS, ack: n5 }
      - server: { nonce: n6, type: RDS, full: [r@b+slow] }
      - client: { type: RDS, ack: n6 }
      - server: { nonce: n7, type: CDS, full: [b@1, slow@1] }
      - transition: none

  - title: after a timeout, only routes to unsent clusters wait for a warming cluster
    kind: envoy
    steps:
      - state: { CDS: [a@1], RDS: [r@a] }
      - client: { type: CDS }
      - server: { nonce: n1, type: CDS, full: [a@1] }
      - client: { type: RDS, names: [r] }
      - server: { nonce: n2, type: RDS, full: [r@a] }
      - client: { type: CDS, ack: n1 }
      - client: { type: RDS, ack: n2 }
      - state: { CDS: [a@1, slow@1], RDS: [r@a+slow] }
      - server: { nonce: n3, type: CDS, full: [a@1, slow@1] }
      - expire: true
      - server: { nonce: n4, type: RDS, full: [r@a+slow] }
      - client: { type: RDS, ack: n4 }
      - transition: none
      - state: { CDS: [b@1, slow@1], RDS: [r@b+slow] }
      - expire: true
      - expire: true
      - server: nothing
      - state: { CDS: [a@1, slow@1], RDS: [r@slow+a] }
      - expire: true
      - server: { nonce: n5, type: RDS, full: [r@slow+a] }
      - transition: none
