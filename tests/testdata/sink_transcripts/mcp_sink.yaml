# Exchanges between a source and the MCP sink. tests/protocol/sink_transcript.ts defines the format.
- title: requests every collection once before sending any ACK or NACK
  collections: [A, B, A]
  steps:
    - source: { push: C, nonce: "1", means: unasked }
    - sink: { asks: A, incremental: true }
    - sink: { asks: B, incremental: true }
    - sink: { nack: "1", of: C, code: 12, message: unsupported collection C }
    - sink: nothing

- title: accepts a push that precedes its request, like Istio's sink
  steps:
    - source: { push: A, nonce: "1", version: v1, means: push }
    - accepted: { of: A, nonce: "1" }
    - sink: { asks: A, incremental: true }
    - sink: { ack: "1", of: A, incremental: true }
    - status: { A: { version: v1 } }

- title: ACKs a push only once it is settled and requests incremental pushes
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: A, nonce: "1", version: v1, means: push }
    - sink: nothing
    - status: { A: { unanswered: 1, acks: 0, requested: true } }
    - accepted: { of: A, nonce: "1" }
    - sink: { ack: "1", of: A, incremental: true }
    - sink: nothing
    - status: { A: { unanswered: 0, acks: 1, nacks: 0, version: v1 } }

- title: NACKs a push with the reason and requests a full push next
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: A, nonce: "1", version: v1, means: push }
    - refused: { of: A, nonce: "1", code: 3, message: "shop/a: port 0" }
    - sink: { nack: "1", of: A, code: 3, message: "shop/a: port 0", incremental: false }
    - status: { A: { acks: 0, nacks: 1, lastNack: "shop/a: port 0", version: null } }
    - source: { push: A, nonce: "2", version: v2, means: push }
    - accepted: { of: A, nonce: "2" }
    - sink: { ack: "2", of: A, incremental: true }
    - status: { A: { acks: 1, nacks: 1, version: v2 } }

- title: sends neither the incremental flag nor versions if not incremental
  incremental: false
  held: { A: { shop/a: "7" } }
  steps:
    - sink: { asks: A, incremental: false }
    - source: { push: A, nonce: "1", means: push }
    - accepted: { of: A, nonce: "1" }
    - sink: { ack: "1", of: A, incremental: false }

- title: sends initial versions only in the first request
  held: { A: { shop/a: "7", shop/b: "9" } }
  steps:
    - sink: { asks: A, incremental: true, versions: { shop/a: "7", shop/b: "9" } }
    - source: { push: A, nonce: "1", means: push }
    - accepted: { of: A, nonce: "1" }
    - sink: { ack: "1", of: A, incremental: true }

- title: requests a full push, then incremental ones, if the source ignores initial versions
  resumes: false
  held: { A: { shop/a: "7" } }
  collections: [A, B]
  steps:
    - sink: { asks: A, incremental: false }
    - sink: { asks: B, incremental: true }
    - source: { push: A, nonce: "1", means: push }
    - accepted: { of: A, nonce: "1" }
    - sink: { ack: "1", of: A, incremental: true }

- title: declines the trigger at any time, like Istio's sink
  steps:
    - source: { push: $triggerCollection, nonce: "", means: trigger }
    - sink: { asks: A, incremental: true }
    - sink: { nack: "", of: $triggerCollection, code: 12, message: unsupported collection $triggerCollection }
    - source: { push: A, nonce: "1", means: push }
    - source: { push: $triggerCollection, nonce: "", means: trigger }
    - sink: { nack: "", of: $triggerCollection, code: 12, message: unsupported collection $triggerCollection }
    - accepted: { of: A, nonce: "1" }
    - sink: { ack: "1", of: A, incremental: true }

- title: recognizes the unnamed trigger of Istio before April 2019
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: "", nonce: "", means: trigger }
    - sink: { nack: "", of: "", code: 12, message: "unsupported collection " }

- title: answers pushes in order per collection without blocking other collections
  collections: [A, B]
  steps:
    - sink: { asks: A, incremental: true }
    - sink: { asks: B, incremental: true }
    - source: { push: A, nonce: "1", version: v1, means: push }
    - source: { push: A, nonce: "2", version: v2, means: push }
    - source: { push: B, nonce: "3", means: push }
    - accepted: { of: A, nonce: "2" }
    - sink: nothing
    - accepted: { of: B, nonce: "3" }
    - sink: { ack: "3", of: B, incremental: true }
    - refused: { of: A, nonce: "1", code: 3, message: no }
    - sink: { nack: "1", of: A, code: 3, message: no }
    - sink: { ack: "2", of: A, incremental: true }
    - status: { A: { version: v2, acks: 1, nacks: 1, unanswered: 0 } }

- title: answers a reused nonce each time
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: A, nonce: "", version: v1, means: push }
    - source: { push: A, nonce: "", version: v2, means: push }
    - refused: { of: A, nonce: "", code: 3, message: no }
    - accepted: { of: A, nonce: "" }
    - sink: { nack: "", of: A, code: 3, message: no }
    - sink: { ack: "", of: A, incremental: true }
    - status: { A: { version: v2 } }

- title: ends the stream if the source keeps pushing without waiting for ACKs
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: A, nonce: "1", means: push }
    - source: { push: A, nonce: "2", means: push }
    - source: { push: A, nonce: "3", means: push }
    - source: { push: A, nonce: "4", means: push }
    - source: { push: A, nonce: "5", ends: { code: RESOURCE_EXHAUSTED, message: '"A": too many pushes' } }

- title: requests each collection after the previous one is answered in cautious mode
  cautious: true
  collections: [A, B]
  steps:
    - sink: { asks: A, incremental: true }
    - sink: nothing
    - unanswered: A
    - source: { push: $triggerCollection, nonce: "", means: trigger }
    - sink: { nack: "", of: $triggerCollection, code: 12, message: unsupported collection $triggerCollection }
    - sink: nothing
    - source: { push: A, nonce: "1", means: push }
    - unanswered: null
    - sink: { asks: B, incremental: true }
    - unanswered: B
    - accepted: { of: A, nonce: "1" }
    - sink: { ack: "1", of: A, incremental: true }

- title: moves on from a silent source on stopWaiting in cautious mode
  cautious: true
  collections: [A, B, C]
  steps:
    - sink: { asks: A, incremental: true }
    - goOn: true
    - sink: { asks: B, incremental: true }
    - unanswered: B
    - source: { push: A, nonce: "1", means: push }
    - sink: nothing
    - unanswered: B
    - source: { push: B, nonce: "2", means: push }
    - sink: { asks: C, incremental: true }

- title: does not request a skipped collection and declines its pushes
  collections: [A, B]
  skip: [A]
  steps:
    - sink: { asks: B, incremental: true }
    - source: { push: A, nonce: "1", means: unasked }
    - sink: { nack: "1", of: A, code: 12, message: unsupported collection A }
    - status: { B: { requested: true } }

- title: accepts an early push in cautious mode and still requests its collection in turn
  cautious: true
  collections: [A, B]
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: B, nonce: "1", means: push }
    - accepted: { of: B, nonce: "1" }
    - sink: { ack: "1", of: B, incremental: true }
    - unanswered: A
    - source: { push: A, nonce: "2", means: push }
    - sink: { asks: B, incremental: true }

- title: applies no incremental push until the requested full push arrives
  resumes: false
  held: { A: { shop/a: "7" } }
  steps:
    - sink: { asks: A, incremental: false }
    - source: { push: A, nonce: "1", incremental: true, means: difference }
    - refused: { of: A, nonce: "1", code: 3, message: all }
    - sink: { nack: "1", of: A, code: 3, message: all, incremental: false }
    - source: { push: A, nonce: "2", incremental: true, means: difference }
    - source: { push: A, nonce: "3", means: push }
    - source: { push: A, nonce: "4", incremental: true, means: push }

- title: still awaits a full push after NACKing one
  resumes: false
  held: { A: { shop/a: "7" } }
  steps:
    - sink: { asks: A, incremental: false }
    - source: { push: A, nonce: "1", means: push }
    - refused: { of: A, nonce: "1", code: 3, message: "shop/a: port 0" }
    - sink: { nack: "1", of: A, code: 3, message: "shop/a: port 0", incremental: false }
    - source: { push: A, nonce: "2", incremental: true, means: difference }

- title: accepts an incremental push as full if the sink has no resources
  resumes: false
  steps:
    - sink: { asks: A, incremental: true }
    - source: { push: A, nonce: "1", incremental: true, means: push }

- title: requests a skipped collection once on askAgain and awaits it
  collections: [A, B]
  skip: [A]
  steps:
    - sink: { asks: B, incremental: true }
    - unanswered: null
    - askAgain: A
    - askAgain: A
    - askAgain: B
    - sink: { asks: A, incremental: true }
    - sink: nothing
    - unanswered: A
    - source: { push: A, nonce: "1", means: push }
    - unanswered: null
