/** Tests a peer that reports a blocked object, and may leave before the rollout polls it. */

import { assertEquals } from "@std/assert";
import { collectionsFor } from "../../../lib/core/server/collections.ts";
import { McpSourceMachine } from "../../../lib/core/protocol/mcp/source.ts";
import { RolloutStore } from "../../../lib/core/rollout/rollout_store.ts";
import { SnapshotCache } from "../../../lib/core/snapshot/cache.ts";
import { MemoryStore } from "../../../lib/core/store/memory_store.ts";
import { requestResourcesCodec } from "../../../lib/base/wire/messages.ts";
import { SimulatedDisk } from "../store/simulated_disk.ts";
import { snapshotOf } from "../snapshot/snapshots.ts";
import { FakeClock, settle } from "../../base/util/fake_clock.ts";
import { wavesOf } from "./site.ts";
import { RolloutController } from "../../../lib/app/daemon/rollout_controller.ts";
import { Log } from "../../../lib/base/log/log.ts";
import { Sender } from "../../../lib/core/net/grpc/sender.ts";
import { Sessions } from "../../../lib/core/server/session/sessions.ts";
import { combineObservers } from "../../../lib/core/server/session/session_info.ts";
import { FakeStream } from "../net/fakes.ts";
import { encodeVerdicts, VERDICTS_TYPE } from "../../../lib/core/protocol/verdicts.ts";
import { Blocks } from "../../../lib/base/model/blocks.ts";
import { until } from "../../interop/lib/wait.ts";
import { mcpCodec } from "../../../lib/core/server/session/codecs.ts";

const collection = "istio/networking/v1alpha3/serviceentries";
const BLOCK = {
  kind: "ServiceEntry",
  name: "a",
  reason: "no",
  remedy: "fix it",
  since: 0,
};

/** Returns what the next wave gets of `a=2 b=1` after a peer has blocked `a`. */
async function promoted(code: string, { answers = true, leaves = false } = {}): Promise<string[]> {
  const cache = new SnapshotCache();
  const now = () => 0;
  await using controller = new RolloutController({
    cache,
    store: new RolloutStore("/store", { files: new SimulatedDisk(), now }),
    history: new MemoryStore({ keep: 3, now }),
    log: new Log({ level: "error", format: "text", sink: () => {} }),
    folder: "/",
    sessions: () => sessions.list(),
    sinks: () => [],
  });
  const { rollout } = controller;
  using sender = new Sender({ now });
  using sessions = new Sessions({
    targets: rollout,
    sender,
    clock: new FakeClock(),
    observer: combineObservers(controller.observer),
  });
  const stream = new FakeStream();
  const options = { prefix: "n", resolver: collectionsFor("empty"), givesVerdicts: () => true };
  sessions.open(
    stream,
    () => new McpSourceMachine(options),
    mcpCodec("mcp-source"),
  );
  const send = (request) => stream.request(requestResourcesCodec.encode(request));
  const ack = () => send({ collection, responseNonce: `n${stream.written.length}` });
  const push = async (entries) => {
    const before = stream.written.length;
    const settings = wavesOf([2], { waves: { advance: "manual", hold: 0 } });
    cache.publish({ snapshot: snapshotOf(entries, settings), changedAt: 0 });
    await until("the push is sent", () => stream.written.length > before);
  };

  send({ collection, sinkNode: { id: "canary" } });
  await push({ a: "1" });
  ack();
  await push({ a: "2", b: "1" });
  if (answers && leaves) ack();
  send({
    collection: VERDICTS_TYPE,
    errorDetail: encodeVerdicts(new Blocks([{ ...BLOCK, code }])),
  });
  if (leaves) stream.end({ code: "CANCELLED", message: "gone" });
  else ack();
  await settle();
  await rollout.promote({});

  const entries = rollout.of(2).snapshot.collections.get("ServiceEntry");
  return Array.from(
    entries,
    ({ name, bytes }) => `${name}=${new TextDecoder().decode(bytes)}`,
  );
}

for (const answers of [true, false]) {
  Deno.test(`a block stays parked if its peer leaves ${answers ? "after" : "before"} its ACK`, async () => {
    assertEquals(await promoted("rejected", { answers, leaves: true }), ["a=1", "b=1"]);
  });
}

Deno.test("each cause of a block has its documented effect on later waves", async () => {
  for (const code of ["rejected", "unwritable", "held"]) {
    assertEquals(await promoted(code), ["a=1", "b=1"], code);
  }
  for (const code of ["conflict", "unsupported", "terminating", "deferred"]) {
    assertEquals(await promoted(code), ["a=2", "b=1"], code);
  }
  assertEquals(await promoted("slow"), ["a=1"]);
});
