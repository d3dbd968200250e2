protocol: mcp
transcripts:
  - title: sends a full push first, then changes and removals
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/c@1] }
      - server: { nonce: n2, changed: [shop/a@2, shop/c@1], removed: [shop/b] }
      - client: { ack: n2 }
      - state: { ServiceEntry: [] }
      - server: { nonce: n3, changed: [], removed: [shop/a, shop/c] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/d@1] }
      - server: { nonce: n4, changed: [shop/d@1] }

  - title: diffs from the last ACKed state
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, changed: [shop/a@2, shop/b@1] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: { nonce: n3, changed: [shop/a@3, shop/b@1] }

  - title: sends only the difference to a sink that reconnects with versions
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@2, shop/c@1] }
      - client: { versions: { shop/a: "1", shop/b: "1", shop/gone: "1" } }
      - server: { nonce: n1, changed: [shop/b@2, shop/c@1], removed: [shop/gone] }
      - client: { ack: n1 }
      - server: nothing

  - title: sends an empty push to a sink that reconnects up to date
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: { versions: { shop/a: "1" } }
      - server: { nonce: n1, changed: [] }
      - client: { ack: n1 }
      - server: nothing

  - title: honours initial versions whenever they arrive
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, versions: { shop/a: "1" } }
      - server: { nonce: n2, changed: [shop/b@1] }
      - client: { ack: n2 }
      - client: { versions: { shop/a: "0", shop/b: "1", shop/x: "1" } }
      - server: { nonce: n3, changed: [shop/a@1], removed: [shop/x] }

  - title: takes the incremental flag from the latest request
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: { incremental: true }
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1, incremental: false }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@1] }
      - client: { ack: n2, incremental: true }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: { nonce: n3, changed: [shop/a@3] }
      - client: { nonce: n1, incremental: false, means: [stale n1] }
      - client: { ack: n3, incremental: true }
      - server: nothing

  - title: sends a full push when a collection is reopened without versions
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1] }
      - client: { ack: n1 }
      - client: { means: [opened] }
      - server: { nonce: n2, full: [shop/a@1] }

  - title: parks a NACKed resource and keeps sending others
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - server: { nonce: n2, changed: [shop/a@2] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n3, changed: [shop/b@2] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [shop/b@2] }
      - server: { nonce: n4, changed: [], removed: [shop/a] }

  - title: retries only the difference from the last ACK, since sinks apply pushes atomically
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n2, changed: [shop/a@2, shop/b@2] }
      - client: { nack: n2 }
      - state: { ServiceEntry: [shop/a@3, shop/b@1] }
      - server: { nonce: n3, changed: [shop/a@3] }

  - title: retries the whole state on a switch to full pushes if only the sink has the accepted version
    steps:
      - state: { ServiceEntry: [shop/a@2, shop/b@1] }
      - client: { incremental: true, versions: { shop/a: "1", shop/b: "1" } }
      - server: { nonce: n1, changed: [shop/a@2] }
      - client: { nack: n1, incremental: false }
      - server: nothing
      - state: { ServiceEntry: [shop/a@2, shop/b@2] }
      - server: { nonce: n2, full: [shop/a@2, shop/b@2] }

  - title: keeps a removed resource if the NACK names the one that replaces it
    incremental: true
    steps:
      - state: { ServiceEntry: [shop/a@1, shop/b@1] }
      - client: {}
      - server: { nonce: n1, full: [shop/a@1, shop/b@1] }
      - client: { ack: n1 }
      - state: { ServiceEntry: [shpo/a@1, shop/b@1] }
      - server: { nonce: n2, changed: [shpo/a@1], removed: [shop/a] }
      - client: { nack: n2, message: "shpo/a: the namespace is not allowed" }
      - server: nothing
      - state: { ServiceEntry: [shpo/a@1, shop/b@2] }
      - server: { nonce: n3, changed: [shop/b@2] }
      - client: { ack: n3 }
      - state: { ServiceEntry: [web/a@1, shop/b@2] }
      - server: { nonce: n4, changed: [web/a@1], removed: [shop/a] }
