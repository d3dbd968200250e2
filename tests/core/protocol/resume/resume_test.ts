import { assert, assertEquals } from "@std/assert";
import { McpSinkMachine } from "../../../../lib/core/protocol/mcp/sink.ts";
import { McpSourceMachine } from "../../../../lib/core/protocol/mcp/source.ts";
import { collectionResolver, typeUrlResolver } from "../../../../lib/core/protocol/resolve.ts";
import { describeBuckets, digestOf } from "../../../../lib/core/protocol/resume/digest.ts";
import { ResumingMachine } from "../../../../lib/core/protocol/resume/resuming_machine.ts";
import type { Push, StreamMachine } from "../../../../lib/core/protocol/stream.ts";
import { AdsClientMachine } from "../../../../lib/core/protocol/xds/ads_client.ts";
import { DeltaMachine } from "../../../../lib/core/protocol/xds/delta.ts";
import { PullResume } from "../../../../lib/sources/xds/resume.ts";
import {
  deltaDiscoveryRequestCodec,
  requestResourcesCodec,
} from "../../../../lib/base/wire/messages.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { collectionOf, type Contents, snapshotOf } from "../fixtures.ts";

const COLLECTION = "istio/networking/v1alpha3/serviceentries";
const TYPE_URL = "networking.istio.io/v1/ServiceEntry";

/** The holder's side of one stream. */
interface Holder {
  /** Returns the next encoded request. */
  next(): Uint8Array | undefined;
  /** Returns whether the push has resources to apply, which are then acknowledged. */
  receive(push: Push): boolean;
}

function mcpSource() {
  const options = { prefix: "", resolver: collectionResolver({ unknownCollection: "empty" }) };
  return new ResumingMachine(new McpSourceMachine(options), options);
}

function deltaSource() {
  const options = { prefix: "", resolver: typeUrlResolver() };
  return new ResumingMachine(new DeltaMachine(options), options);
}

function mcpHolder(initial: () => Contents): Holder {
  const sink = new McpSinkMachine({
    ...{
      nodeId: "r".repeat(100),
      collections: [COLLECTION],
      incremental: true,
      digests: true,
      initial,
    },
  });
  return {
    next() {
      const request = sink.next();
      return request && requestResourcesCodec.encode(request);
    },
    receive({ type, nonce, version, content }) {
      const { kind } = sink.receive({ type, nonce, version, incremental: "diff" in content }, 0);
      if (kind === "buckets") return false;
      assertEquals(kind, "push");
      sink.settle(type, nonce);
      return true;
    },
  };
}

function deltaHolder(initialVersions: () => Contents): Holder {
  const resume = Object.assign(new PullResume({ initialVersions }), { acceptsDigests: true });
  const client = new AdsClientMachine({
    variant: "delta",
    node: { id: "holder" },
    types: [{ typeUrl: TYPE_URL }],
    initial: (typeUrl) => resume.versions(typeUrl),
  });
  return {
    next() {
      const request = client.next();
      return request && deltaDiscoveryRequestCodec.encode(request.message);
    },
    receive(push) {
      if (resume.receive(push)) return client.reopen(push.type), false;
      assertEquals(client.receive(push).kind, "response");
      client.settle(push.type, push.nonce);
      return true;
    },
  };
}

/** Runs a stream until it rests. The source takes the next of its `states` before each step. */
function resume<Request>(
  source: StreamMachine<Request>,
  decode: (bytes: Uint8Array) => Request,
  holderOf: (held: () => Contents) => Holder,
  before: Contents,
  states: readonly (Contents | undefined)[],
) {
  let held = { ...before };
  const holder = holderOf(() => held);
  const cost = { bytes: 0, resources: 0, pushes: 0 };
  for (let step = 0; step < states.length + 8; step++) {
    const state = states[step];
    if (state !== undefined) source.retarget(snapshotOf({ ServiceEntry: state }));
    if (step % 2 === 0) {
      const request = holder.next();
      cost.bytes += request?.length ?? 0;
      if (request !== undefined) assert(source.receive(decode(request)).ok);
      continue;
    }
    if (cost.pushes === 0) assert(!source.replySummary().complete, "nothing is confirmed yet");
    const push = source.next();
    cost.bytes += push?.version.length ?? 0;
    if (push === undefined || !holder.receive(push)) continue;
    const { content } = push;
    const { changed, removed } = "diff" in content
      ? content.diff
      : { changed: [...content.collection], removed: Object.keys(held) };
    held = { ...held };
    for (const name of removed) delete held[name];
    for (const { name, version } of changed) held[name] = version;
    cost.resources += changed.length;
    cost.pushes++;
  }
  assertEquals(source.replySummary(), { complete: true });
  return { held, ...cost };
}

const PROTOCOLS = {
  mcp: (held: Contents, states: readonly (Contents | undefined)[]) =>
    resume(mcpSource(), requestResourcesCodec.decode, mcpHolder, held, states),
  delta: (held: Contents, states: readonly (Contents | undefined)[]) =>
    resume(deltaSource(), deltaDiscoveryRequestCodec.decode, deltaHolder, held, states),
};

function services(count: number, version = "0123456789abcdef"): Contents {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`ns/svc-${at}`, version]));
}

/** Sets that are mostly equal. The version "" is that of a set rebuilt after a lost file. */
const edits = (...versions: string[]) =>
  fc.array(fc.tuple(fc.nat(60), fc.option(fc.constantFrom(...versions))), { maxLength: 4 });

function edited(size: number, changes: readonly (readonly [number, string | null])[]): Contents {
  const contents = { ...services(size, "1") };
  for (const [at, version] of changes) {
    if (version === null) delete contents[`ns/svc-${at}`];
    else contents[`ns/svc-${at}`] = version;
  }
  return contents;
}

for (const [name, run] of Object.entries(PROTOCOLS)) {
  Deno.test(`short resume, ${name}: the holder ends with the source's state, whenever it changes`, async () => {
    const steps = fc.array(fc.option(edits("1", "2"), { freq: 2 }), { maxLength: 6 });
    await fc.assert(
      fc.property(fc.nat(50), edits("", "2"), steps, edits("2"), (size, own, steps, last) => {
        const states = [...steps, last].map((one) => one === null ? undefined : edited(size, one));
        assertEquals(run(edited(size, own), states).held, states.at(-1));
      }),
      runs(4000),
    );
  });

  Deno.test(`short resume, ${name}: sends exactly the resources that differ`, async () => {
    await fc.assert(
      fc.property(fc.nat(50), edits("", "2"), edits("2", "3"), (size, own, theirs) => {
        const [held, state] = [edited(size, own), edited(size, theirs)];
        const differing = Object.keys(state).filter((name) => held[name] !== state[name]);
        const { resources, pushes } = run(held, [state]);
        assertEquals({ resources, pushes }, { resources: differing.length, pushes: 1 });
      }),
      runs(2000),
    );
  });

  Deno.test(`short resume, ${name}: costs little with no or few changes`, () => {
    const all = services(5000);
    assert(run(all, [undefined, undefined, all]).bytes < 300);
    assert(run(all, [{ ...all, "ns/svc-7": "new" }]).bytes < 5000);
  });
}

Deno.test("short resume: a list that is too long for a request asks for a full push", () => {
  const [held, state] = [services(40, "x".repeat(100_000)), services(30)];
  assertEquals(PROTOCOLS.mcp(held, [state]).held, state);
});

Deno.test("short resume: flags that do not fit the buckets end the stream", () => {
  const source = mcpSource();
  const request = (initialResourceVersions: Contents) =>
    source.receive(requestResourcesCodec.decode(
      requestResourcesCodec.encode({ collection: COLLECTION, initialResourceVersions }),
    ));
  source.retarget(snapshotOf({ ServiceEntry: services(4) }));
  request(digestOf(services(3)));
  source.next();
  assertEquals(source.status().map(({ pending }) => pending), [true]);
  assertEquals(request({ "$buckets": "01" }), {
    ok: false,
    code: "INVALID_ARGUMENT",
    message: `"${COLLECTION}": $buckets must have a 0 or 1 for each bucket`,
  });
});

Deno.test("short resume: a request may overtake the one that has the node", () => {
  const source = deltaSource();
  const { encode, decode } = deltaDiscoveryRequestCodec;
  const initialResourceVersions = digestOf(services(1));
  const node = { id: "holder" };
  assert(source.receive(decode(encode({ node, typeUrl: TYPE_URL, initialResourceVersions }))).ok);
  assert(source.receive(decode(encode({ typeUrl: "networking.istio.io/v1/Gateway" }))).ok);
});

Deno.test("short resume: the digests are those that other releases compute", () => {
  assertEquals(digestOf(services(3)), { "$digest": "37cfc89d8d9c6f04" });
  assertEquals(
    describeBuckets(collectionOf(services(3))),
    "$buckets:e3b0c44298fc1c1478b5c5250a5638fbcd6484873cc457ede3b0c44298fc1c14",
  );
});
