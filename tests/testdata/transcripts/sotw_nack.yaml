protocol: sotw
transcripts:
  - title: does not resend a NACKed resource until it changes
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@1] }
      - client: { nack: n2, message: bad port, means: ["nack n2: bad port (3) [shop/a]"] }
      - server: nothing
      - status: { ServiceEntry: { parked: 1, nacks: 1, lastNack: bad port, pending: false } }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: { nonce: n3, full: [shop/a@3, shop/b@1] }
      - client: { ack: n3 }
      - server: nothing
      - status: { ServiceEntry: { parked: 0 } }

  - title: keeps a NACKed resource at its accepted version and updates others
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1, shop/new@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@1, shop/new@1] }
      - client: { nack: n2, means: ["nack n2: no (3) [shop/a shop/new]"] }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2, shop/new@1, shop/c@1] }
      - server: { nonce: n3, full: [shop/a@1, shop/b@2, shop/c@1] }
      - client: { ack: n3, means: [ack n3] }
      - server: nothing
      - status: { ServiceEntry: { parked: 2 } }
      - state: { ServiceEntry: [shop/a@2, shop/new@1, shop/c@1] }
      - server: { nonce: n4, full: [shop/a@1, shop/c@1] }
      - client: { ack: n4 }
      - state: { ServiceEntry: [shop/a@2, shop/new@2, shop/c@1] }
      - server: { nonce: n5, full: [shop/a@2, shop/c@1, shop/new@2] }

  - title: retries the whole state when a NACKed resource is removed
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/bad@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/bad@1] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n3, full: [shop/a@2] }

  - title: parks a NACKed removal
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@1] }
      - server: { nonce: n2, full: [shop/a@1] }
      - client: { nack: n2, means: ["nack n2: no (3) []"] }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n3, full: [shop/a@2, shop/b@1] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n4, full: [shop/a@2, shop/b@2] }

  - title: never resends NACKed content on the same stream
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@3] }
      - server: { nonce: n3, full: [shop/a@3] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: nothing
      - status: { ServiceEntry: { parked: 1 } }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n4, full: [shop/a@3, shop/b@1] }

  - title: retries a NACKed first response only after a change
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { nack: n1, means: ["nack n1: no (3) [shop/a shop/b]"] }
      - server: nothing
      - status: { ServiceEntry: { parked: 2 } }
      - state: { ServiceEntry: [shop/a@1, shop/b@1, shop/c@1] }
      - server: { nonce: n2, full: [shop/a@1, shop/b@1, shop/c@1] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - server: nothing
      - state: { ServiceEntry: [shop/b@1] }
      - server: { nonce: n3, full: [shop/b@1] }

  - title: sends the last accepted state when a type is reopened after a NACK
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2 }
      - client: { nonce: "" }
      - server: { nonce: n3, full: [shop/a@1] }
      - client: { nack: n3 }
      - client: { nonce: "" }
      - server: nothing

  - title: sends one push per change to a client that NACKs everything
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { nack: n1 }
      - server: nothing
      - client: { nonce: "" }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2 }
      - server: nothing

  - title: retries once after a reconnect
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { nack: n1 }
      - server: nothing
      - stream: new
      - client: {}
      - server: { nonce: m1, full: [shop/a@1] }
      - client: { nack: m1 }
      - server: nothing

  - title: sends names that are added in a NACK
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a] }
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2] }
      - client: { nack: n2, names: [shop/a, shop/b] }
      - server: { nonce: n3, full: [shop/a@1, shop/b@1] }

  - title: does not resend NACKed content when names are dropped in a NACK
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { names: [shop/a, shop/b] }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@1] }
      - client: { nack: n2, names: [shop/a] }
      - server: nothing
      - status: { ServiceEntry: { parked: 1 } }

  - title: pushes a revert, since the client may have applied part of a NACKed push
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: [a@1, b@1] }
      - client: {}
      - server: { nonce: n1, full: [a@1, b@1] }
      - client: { ack: n1 }
      - state: { CDS: [a@2, b@2] }
      - server: { nonce: n2, full: [a@2, b@2] }
      - client: { nack: n2 }
      - state: { CDS: [a@1, b@1] }
      - server: { nonce: n3, full: [a@1, b@1], sameVersionAs: n1 }

  - title: does not let one type's NACK block another type
    steps:
      - state: { ServiceEntry: [shop/a@1], Gateway: [shop/g@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { type: Gateway }
      - server: { nonce: n2, type: Gateway, full: [shop/g@1] }
      - client: { nack: n1 }
      - client: { type: Gateway, ack: n2 }
      - state: { Gateway: [shop/g@2] }
      - server: { nonce: n3, type: Gateway, full: [shop/g@2] }

  - title: parks only the resources that a NACK names and sends the rest at once
    type: LDS
    kind: envoy
    steps:
      - state: { LDS: [fine@1, old@1] }
      - client: {}
      - server: { nonce: n1, full: [fine@1, old@1] }
      - client: { ack: n1 }
      - state: { LDS: [bad@1, fine@1, old@2] }
      - server: { nonce: n2, full: [bad@1, fine@1, old@2] }
      - client: { nack: n2, message: "listener(s) bad: cannot bind 127.0.0.1:80" }
      - server: { nonce: n3, full: [fine@1, old@2] }
      - client: { ack: n3 }
      - server: nothing
      - status: { LDS: { parked: 1 } }
      - state: { LDS: [bad@1, old@2] }
      - server: { nonce: n4, full: [old@2] }
      - client: { ack: n4 }
      - state: { LDS: [bad@1, fine@1, old@2] }
      - server: { nonce: n5, full: [fine@1, old@2] }
      - client: { ack: n5 }
      - state: { LDS: [fine@1, old@2] }
      - server: { nonce: n6, full: [fine@1, old@2] }
      - client: { ack: n6 }
      - state: { LDS: [bad@1, fine@1, old@2] }
      - server: nothing
      - state: { LDS: [bad@2, fine@1, old@2] }
      - server: { nonce: n7, full: [bad@2, fine@1, old@2] }

  - title: does not retry a first response without the resource that its NACK names
    type: LDS
    kind: envoy
    steps:
      - state: { LDS: [bad@1, fine@1] }
      - client: {}
      - server: { nonce: n1, full: [bad@1, fine@1] }
      - client: { nack: n1, message: "listener(s) bad: cannot bind 127.0.0.1:80" }
      - server: nothing
      - status: { LDS: { parked: 1 } }
      - state: { LDS: [bad@1] }
      - server: { nonce: n2, full: [bad@1] }
      - client: { nack: n2, message: "listener(s) bad: cannot bind 127.0.0.1:80" }
      - server: nothing
      - state: { LDS: [bad@1, fine@1] }
      - server: { nonce: n3, full: [bad@1, fine@1] }
      - client: { nack: n3, message: "listener(s) bad: cannot bind 127.0.0.1:80" }
      - server: nothing
      - state: { LDS: [fine@1] }
      - server: { nonce: n4, full: [fine@1] }
      - client: { ack: n4 }
      - server: nothing

  - title: keeps resources named in a NACK at their accepted version and resends the rest
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: [a@1, b@1] }
      - client: {}
      - server: { nonce: n1, full: [a@1, b@1] }
      - client: { ack: n1 }
      - state: { CDS: [a@2, b@2, c@1] }
      - server: { nonce: n2, full: [a@2, b@2, c@1] }
      - client: { nack: n2, message: "Error adding/updating cluster(s) a: no, c: neither" }
      - server: { nonce: n3, full: [a@1, b@2] }
      - client: { nack: n3 }
      - server: nothing
      - state: { CDS: [a@2, b@3, c@1] }
      - server: { nonce: n4, full: [a@1, b@3] }

  - title: does not match a name inside a longer name
    type: CDS
    kind: envoy
    steps:
      - state: { CDS: ["o|80||z@1"] }
      - client: {}
      - server: { nonce: n1, full: ["o|80||z@1"] }
      - client: { ack: n1 }
      - state: { CDS: ["o|80||a@1", "o|80||a.b@1"] }
      - server: { nonce: n2, full: ["o|80||a@1", "o|80||a.b@1"] }
      - client: { nack: n2, message: "o|80||a.b: no" }
      - server: { nonce: n3, full: ["o|80||a@1"] }
