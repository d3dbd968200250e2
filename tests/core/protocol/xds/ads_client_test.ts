/**
 * Runs the ADS client against the transcripts in tests/testdata/transcripts/ads_client:
 *
 * - `request: …` expects the next request in its wire form. Omitted fields must be empty.
 * - `response: …` delivers a response header. `means` is `unasked` or part of the error message.
 * - `accept: a` and `refuse: { nonce: a, message: … }` settle a response.
 * - `ask: Sidecar` subscribes to another type.
 * - `rename: { EDS: [a, b] }` replaces the subscribed names of a type.
 * - `goOn: true` stops waiting for a response.
 * - `status` compares the given status fields.
 */
import { assert, assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { load } from "js-yaml";
import { kindByName } from "../../../../lib/base/model/kind.ts";
import {
  AdsClientMachine,
  type AdsRequest,
  type AdsType,
  type AdsVariant,
} from "../../../../lib/core/protocol/xds/ads_client.ts";
import {
  deltaDiscoveryRequestCodec,
  discoveryRequestCodec,
} from "../../../../lib/base/wire/messages.ts";
import { ENVOY_TYPES } from "../fixtures.ts";

const FOLDER = new URL("../../../testdata/transcripts/ads_client/", import.meta.url);
const NODE = { id: "client-1", userAgentName: "pinnace" };

interface Transcript {
  readonly title: string;
  readonly types: readonly (string | { readonly type: string; readonly names: string[] })[];
  readonly held?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly oneByOne?: boolean;
  readonly steps: readonly Step[];
}

interface Outcome {
  readonly type?: string;
  readonly nonce: string;
  readonly code?: number;
  readonly message?: string;
}

interface Step {
  readonly request?: "nothing" | Partial<DecodedRequest>;
  readonly response?: {
    readonly type: string;
    readonly version: string;
    readonly nonce: string;
    readonly means?: string;
  };
  readonly accept?: string | Outcome;
  readonly refuse?: Outcome;
  readonly ask?: string;
  readonly rename?: Readonly<Record<string, readonly string[]>>;
  readonly goOn?: true;
  readonly status?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

/** A request of either variant, with empty fields omitted. */
interface DecodedRequest {
  readonly type: string;
  readonly node: true;
  readonly version: string;
  readonly nonce: string;
  readonly names: readonly string[];
  readonly unsubscribe: readonly string[];
  readonly versions: Readonly<Record<string, string>>;
  readonly error: { readonly code: number; readonly message: string };
}

for (const name of ["sotw", "delta"]) {
  const text = Deno.readTextFileSync(new URL(`${name}.yaml`, FOLDER));
  const file = load(text) as { variant: AdsVariant; transcripts: Transcript[] };
  for (const transcript of file.transcripts) {
    Deno.test(`ads client, ${name}: ${transcript.title}`, () => run(file.variant, transcript));
  }
}

function run(variant: AdsVariant, transcript: Transcript): void {
  const held = new Map(
    Object.entries(transcript.held ?? {}).map(([kind, versions]) => [urlOf(kind), versions]),
  );
  const machine = new AdsClientMachine({
    variant,
    node: NODE,
    types: transcript.types.map(typeOf),
    initial: (type) => held.get(type) ?? {},
    ...(transcript.oneByOne === undefined ? {} : { oneByOne: transcript.oneByOne }),
  });
  const waiting = new Map<string, string>(); // The type of the latest response, by nonce.
  transcript.steps.forEach((step, index) => {
    try {
      runStep(machine, step, waiting);
    } catch (error) {
      throw new Error(`step ${index + 1}, ${JSON.stringify(step)}: ${error}`, { cause: error });
    }
  });
}

function runStep(machine: AdsClientMachine, step: Step, waiting: Map<string, string>): void {
  const [key, ...more] = Object.keys(step);
  assertEquals(more, [], "a step must have exactly one key");
  if (step.request !== undefined) {
    const next = machine.next();
    if (step.request === "nothing") return assertEquals(next, undefined);
    assert(next !== undefined, "expected a request");
    assertEquals<unknown>(onTheWire(next), { ...step.request, type: urlOf(step.request.type!) });
  } else if (step.response !== undefined) {
    const { means = "response", ...head } = step.response;
    const received = machine.receive({ ...head, type: urlOf(head.type) });
    if (received.kind === "unfit") return assertStringIncludes(received.message, means);
    assertEquals(received.kind, means);
    waiting.set(head.nonce, head.type);
  } else if (step.accept !== undefined) {
    const outcome = typeof step.accept === "string" ? { nonce: step.accept } : step.accept;
    machine.settle(urlOf(outcome.type ?? waiting.get(outcome.nonce)!), outcome.nonce);
  } else if (step.refuse !== undefined) {
    const { nonce, code = 3, message = "", type = waiting.get(nonce)! } = step.refuse;
    machine.settle(urlOf(type), nonce, { code, message, details: [] });
  } else if (step.ask !== undefined) machine.subscribe(typeOf(step.ask));
  else if (step.rename !== undefined) {
    for (const [type, names] of Object.entries(step.rename)) machine.setNames(urlOf(type), names);
  } else if (step.goOn !== undefined) machine.stopWaiting();
  else if (step.status !== undefined) compare(machine, step.status);
  else throw new Error(`unknown step ${key}`);
}

function compare(machine: AdsClientMachine, expected: NonNullable<Step["status"]>): void {
  for (const [type, parts] of Object.entries(expected)) {
    const status = machine.status().find((one) => one.type === urlOf(type));
    const found: Record<string, unknown> = { ...status };
    const compared = Object.fromEntries(Object.keys(parts).map((key) => [key, found[key] ?? null]));
    assertEquals<unknown>(compared, parts);
  }
}

/** Returns a request as the server would decode it. */
function onTheWire(request: AdsRequest): Partial<DecodedRequest> {
  if (request.variant === "sotw") {
    const read = discoveryRequestCodec.decode(discoveryRequestCodec.encode(request.message));
    return normalizeRequest({ ...read, names: read.resourceNames, version: read.versionInfo });
  }
  const read = deltaDiscoveryRequestCodec.decode(
    deltaDiscoveryRequestCodec.encode(request.message),
  );
  return normalizeRequest({
    ...read,
    names: read.resourceNamesSubscribe,
    unsubscribe: read.resourceNamesUnsubscribe,
    versions: { ...read.initialResourceVersions },
  });
}

function normalizeRequest(read: {
  typeUrl: string;
  node?: { id: string; userAgentName: string };
  responseNonce: string;
  errorDetail?: { code: number; message: string };
  names: readonly string[];
  version?: string;
  unsubscribe?: readonly string[];
  versions?: Record<string, string>;
}): Partial<DecodedRequest> {
  const { node, errorDetail: error, unsubscribe = [], versions = {}, version = "" } = read;
  if (node !== undefined) {
    assertEquals({ id: node.id, userAgentName: node.userAgentName }, NODE);
  }
  return {
    type: read.typeUrl,
    ...(node === undefined ? {} : { node: true }),
    ...(version === "" ? {} : { version }),
    ...(read.responseNonce === "" ? {} : { nonce: read.responseNonce }),
    ...(read.names.length === 0 ? {} : { names: read.names }),
    ...(unsubscribe.length === 0 ? {} : { unsubscribe }),
    ...(Object.keys(versions).length === 0 ? {} : { versions }),
    ...(error === undefined ? {} : { error: { code: error.code, message: error.message } }),
  };
}

function typeOf(type: Transcript["types"][number]): AdsType {
  if (typeof type === "string") return { typeUrl: urlOf(type) };
  return { typeUrl: urlOf(type.type), names: type.names };
}

function urlOf(name: string): string {
  const kind = kindByName(name);
  if (kind !== undefined) return `${kind.group}/${kind.versions[0]}/${kind.kind}`;
  return ENVOY_TYPES.get(name) ?? name;
}

Deno.test("ads client: settle throws for a response that is not pending", () => {
  const machine = new AdsClientMachine({ variant: "sotw", node: NODE, types: [{ typeUrl: "t" }] });
  machine.next();
  assertThrows(() => machine.settle("t", "a"), TypeError, "no pending response");
  machine.receive({ type: "t", nonce: "a", version: "1" });
  machine.settle("t", "a");
  assertThrows(() => machine.settle("t", "a"), TypeError, "no pending response");
});

Deno.test("ads client: limits nonce and version length and pending responses", () => {
  const machine = new AdsClientMachine({ variant: "delta", node: NODE, types: [{ typeUrl: "t" }] });
  machine.next();
  const long = "x".repeat(4097);
  assertEquals(machine.receive({ type: "t", nonce: long, version: "" }).kind, "unfit");
  assertEquals(machine.receive({ type: "t", nonce: "a", version: long }).kind, "unfit");
  for (let i = 0; i < 100; i++) {
    assertEquals(machine.receive({ type: "t", nonce: `n${i}`, version: "" }).kind, "response");
  }
  assertEquals(machine.receive({ type: "t", nonce: "one more", version: "" }).kind, "unfit");
  machine.settle("t", "n99");
  // Unsent ACKs count toward the limit, so a server that never reads cannot grow the queue.
  assertEquals(machine.receive({ type: "t", nonce: "one more", version: "" }).kind, "unfit");
  assertEquals(machine.next()?.message.responseNonce, "n99");
  assertEquals(machine.receive({ type: "t", nonce: "one more", version: "" }).kind, "response");
  machine.settle("t", "n0", { code: 3, message: "m".repeat(5000), details: [] });
  assertEquals(machine.status()[0]!.lastNack?.length, 2000);
});

Deno.test("ads client: setNames throws for a type that is not subscribed by name", () => {
  const machine = new AdsClientMachine({ variant: "sotw", node: NODE, types: [{ typeUrl: "t" }] });
  assertThrows(() => machine.setNames("t", ["a"]), TypeError, '"t" is not subscribed to by name');
  assertThrows(() => machine.setNames("u", ["a"]), TypeError, '"u" is not subscribed to by name');
});
