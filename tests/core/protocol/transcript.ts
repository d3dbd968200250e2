/**
 * Runs a transcript: an exchange between a client and a state machine, written as YAML in
 * tests/testdata/transcripts. The steps are:
 *
 * - `state: { ServiceEntry: [a@1, b@1] }` publishes a snapshot. Omitted kinds are unchanged.
 * - `client: …` sends a request. `ack: n1` and `nack: n1` answer a push. `names` (SotW) defaults
 *   to those of the previous request, as with real clients. `means` lists the expected events, and
 *   `ends` expects a stream error.
 * - `server: …` expects the next push, and `server: nothing` expects none. No further push may
 *   follow consecutive `server` steps. Without a `server` step, the transport does not write.
 * - `expire: true` times out the current transition.
 * - `stream: new` reconnects. Nonces then start with m, then with o.
 * - `transition: routes` expects the phase of the current transition, or `none`.
 * - `status: { ServiceEntry: { parked: 1 } }` compares the given status fields.
 *
 * With `mesh-config-incremental`, nonces end with a slash and the type. Transcripts omit this
 * suffix.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { load } from "js-yaml";
import { kindByName } from "../../../lib/base/model/kind.ts";
import type { ClientKind } from "../../../lib/base/model/settings.ts";
import { DeltaMachine } from "../../../lib/core/protocol/xds/delta.ts";
import { STREAM_LIMITS, type StreamLimits } from "../../../lib/core/protocol/limits.ts";
import { McpSourceMachine } from "../../../lib/core/protocol/mcp/source.ts";
import {
  IncrementalMeshConfigMachine,
  MeshConfigMachine,
  messageTypeResolver,
} from "../../../lib/core/protocol/mcp/mesh_config.ts";
import { collectionResolver, type Resolver } from "../../../lib/core/protocol/resolve.ts";
import { SotwMachine } from "../../../lib/core/protocol/xds/sotw.ts";
import type {
  Event,
  Push,
  StreamMachine,
  TransitionPhase,
} from "../../../lib/core/protocol/stream.ts";
import type { Snapshot } from "../../../lib/core/snapshot/snapshot.ts";
import {
  deltaDiscoveryRequestCodec,
  discoveryRequestCodec,
  incrementalMeshConfigRequestCodec,
  meshConfigRequestCodec,
  requestResourcesCodec,
} from "../../../lib/base/wire/messages.ts";
import { type Contents, ENVOY_TYPES, snapshotOf, xdsResolverOf } from "./fixtures.ts";

/** The protocol of the state machine under test. */
export type Protocol =
  | "sotw"
  | "delta"
  | "mcp"
  | "dial-out"
  | "mesh-config"
  | "mesh-config-incremental";

export interface TranscriptFile {
  readonly protocol: Protocol;
  readonly transcripts: readonly Transcript[];
}

export interface Transcript {
  readonly title: string;
  /** The type for steps that name none. Default: ServiceEntry. */
  readonly type?: string;
  readonly incremental?: boolean;
  /** The kind of client. Other kinds than the default, istio, use `CDS`, `EDS`, `LDS` and `RDS`. */
  readonly kind?: ClientKind;
  readonly unknownCollection?: "empty" | "error";
  readonly limits?: Partial<StreamLimits>;
  readonly steps: readonly Step[];
}

interface Step {
  readonly state?: Readonly<Record<string, readonly string[]>>;
  readonly client?: ClientStep;
  readonly server?: "nothing" | ServerStep;
  readonly stream?: "new";
  readonly expire?: true;
  readonly transition?: TransitionPhase | "none";
  readonly status?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

interface ClientStep {
  readonly type?: string;
  readonly node?: string | null;
  readonly nonce?: string;
  readonly ack?: string;
  readonly nack?: string;
  readonly code?: number;
  readonly message?: string;
  readonly names?: readonly string[];
  readonly subscribe?: readonly string[];
  readonly unsubscribe?: readonly string[];
  readonly versions?: Readonly<Record<string, string>>;
  readonly version?: string;
  readonly incremental?: boolean;
  readonly locators?: readonly string[];
  readonly means?: readonly string[];
  readonly ends?: { readonly code: string; readonly message: string };
}

interface ServerStep {
  readonly type?: string;
  readonly nonce: string;
  readonly full?: readonly string[];
  readonly changed?: readonly string[];
  readonly removed?: readonly string[];
  readonly sameVersionAs?: string;
  readonly newVersion?: boolean;
}

const STEP_KEYS = "state client server stream expire transition status".split(" ");
const CLIENT_KEYS = [
  ..."type node nonce ack nack code message names subscribe unsubscribe".split(" "),
  ..."versions version incremental locators means ends".split(" "),
];
const SERVER_KEYS = "type nonce full changed removed sameVersionAs newVersion".split(" ");

/** Parses a YAML file of transcripts. */
export function readTranscripts(text: string): TranscriptFile {
  return load(text) as TranscriptFile;
}

/** Runs a transcript against a new machine. Throws at the first step that fails. */
export function runTranscript(protocol: Protocol, transcript: Transcript): void {
  const run = new Run(protocol, transcript);
  transcript.steps.forEach((step, index) => {
    try {
      run.step(step, transcript.steps[index + 1]);
    } catch (error) {
      const where = `step ${index + 1}, ${JSON.stringify(step)}`;
      throw new Error(`${where}: ${error instanceof Error ? error.message : error}`, {
        cause: error,
      });
    }
  });
}

function machineOf(
  protocol: Protocol,
  options: { readonly prefix: string; readonly limits: StreamLimits },
  xds: Resolver,
  mcp: Resolver,
): StreamMachine<unknown> {
  const machines: Record<Protocol, () => unknown> = {
    sotw: () => new SotwMachine({ ...options, resolver: xds }),
    delta: () => new DeltaMachine({ ...options, resolver: xds }),
    mcp: () => new McpSourceMachine({ ...options, resolver: mcp }),
    "dial-out": () => new McpSourceMachine({ ...options, resolver: mcp, dialOut: true }),
    "mesh-config": () => new MeshConfigMachine({ ...options, resolver: messageTypeResolver(mcp) }),
    "mesh-config-incremental": () =>
      new IncrementalMeshConfigMachine({ ...options, resolver: messageTypeResolver(mcp) }),
  };
  return machines[protocol]() as StreamMachine<unknown>;
}

class Run {
  readonly #protocol: Protocol;
  readonly #transcript: Transcript;
  readonly #contents: Record<string, Contents> = {};
  readonly #versions = new Map<string, string>();
  #streams = 0;
  #snapshot: Snapshot | undefined;
  #machine: StreamMachine<unknown>;
  #names = new Map<string, readonly string[]>();

  constructor(protocol: Protocol, transcript: Transcript) {
    this.#protocol = protocol;
    this.#transcript = transcript;
    this.#machine = this.#open();
  }

  step(step: Step, following: Step | undefined): void {
    onlyKeys(step, STEP_KEYS);
    if (step.state !== undefined) this.#publish(step.state);
    if (step.client !== undefined) this.#client(step.client);
    if (step.stream === "new") this.#machine = this.#open();
    if (step.expire) this.#machine.expire!(this.#machine.transition!.number);
    if (step.transition !== undefined) {
      assertEquals(this.#machine.transition?.phase ?? "none", step.transition);
    }
    if (step.status !== undefined) this.#status(step.status);
    if (step.server === undefined) return;
    if (step.server !== "nothing") this.#server(step.server);
    if (following?.server === undefined) assertEquals(this.#pull(), "nothing");
  }

  #open(): StreamMachine<unknown> {
    this.#names = new Map();
    const prefix = "nmopq"[this.#streams++]!;
    const { kind = "istio", unknownCollection = "empty" } = this.#transcript;
    const limits = { ...STREAM_LIMITS, ...this.#transcript.limits };
    const xds = xdsResolverOf(kind);
    const mcp = collectionResolver({ unknownCollection });
    const machine = machineOf(this.#protocol, { prefix, limits }, xds, mcp);
    if (this.#snapshot !== undefined) machine.retarget(this.#snapshot);
    return machine;
  }

  #publish(state: Readonly<Record<string, readonly string[]>>): void {
    for (const [kind, resources] of Object.entries(state)) {
      this.#contents[kind] = Object.fromEntries(resources.map((text) => {
        const at = text.lastIndexOf("@");
        assert(at > 0, `${text} is not name@version`);
        return [text.slice(0, at), text.slice(at + 1)];
      }));
    }
    this.#snapshot = snapshotOf(this.#contents, this.#snapshot);
    this.#machine.retarget(this.#snapshot);
  }

  #client(spec: ClientStep): void {
    onlyKeys(spec, CLIENT_KEYS);
    const received = this.#machine.receive(this.#request(spec));
    if (spec.ends !== undefined) {
      assert(!received.ok, "expected a stream error");
      assertEquals(received.code, spec.ends.code);
      assertStringIncludes(received.message, spec.ends.message);
      return;
    }
    assert(received.ok, received.ok ? "" : `the stream ended: ${received.message}`);
    if (spec.means !== undefined) assertEquals(received.events.map(show), spec.means);
  }

  #request(spec: ClientStep): unknown {
    const type = this.#type(spec.type);
    const nonce = this.#nonce(spec.ack ?? spec.nack ?? spec.nonce ?? "", type);
    const error = spec.nack === undefined
      ? {}
      : { errorDetail: { code: spec.code ?? 3, message: spec.message ?? "no" } };
    if (this.#protocol === "mcp" || this.#protocol === "dial-out") {
      return roundTrip(requestResourcesCodec, {
        ...(spec.node === undefined || spec.node === null ? {} : { sinkNode: { id: spec.node } }),
        collection: type,
        initialResourceVersions: spec.versions ?? {},
        responseNonce: nonce,
        incremental: spec.incremental ?? this.#transcript.incremental ?? false,
        ...error,
      });
    }
    if (this.#protocol === "mesh-config" || this.#protocol === "mesh-config-incremental") {
      const common = {
        sinkNode: { id: spec.node ?? "sink-1" },
        typeUrl: type,
        responseNonce: nonce,
        ...error,
      };
      return this.#protocol === "mesh-config"
        ? roundTrip(meshConfigRequestCodec, { ...common, versionInfo: spec.version ?? "" })
        : roundTrip(incrementalMeshConfigRequestCodec, {
          ...common,
          initialResourceVersions: spec.versions ?? {},
        });
    }
    const node = spec.node === null ? {} : { node: { id: spec.node ?? "client-1" } };
    if (this.#protocol === "delta") {
      return roundTrip(deltaDiscoveryRequestCodec, {
        ...node,
        typeUrl: type,
        resourceNamesSubscribe: spec.subscribe ?? [],
        resourceNamesUnsubscribe: spec.unsubscribe ?? [],
        initialResourceVersions: spec.versions ?? {},
        responseNonce: nonce,
        resourceLocatorsSubscribe: (spec.locators ?? []).map((name) => ({ name })),
        ...error,
      });
    }
    const names = spec.names ?? this.#names.get(type) ?? [];
    this.#names.set(type, names);
    return roundTrip(discoveryRequestCodec, {
      ...node,
      typeUrl: type,
      resourceNames: names,
      versionInfo: spec.version ?? "",
      responseNonce: nonce,
      resourceLocators: (spec.locators ?? []).map((name) => ({ name })),
      ...error,
    });
  }

  #server(spec: ServerStep): void {
    onlyKeys(spec, SERVER_KEYS);
    const { sameVersionAs, newVersion, ...content } = spec;
    const type = this.#type(spec.type);
    const expected = { ...content, type, nonce: this.#nonce(spec.nonce, type) };
    const push = this.#pull();
    if (typeof push === "string") return assertEquals<unknown>(push, expected);
    assertEquals<unknown>(
      showPush(push),
      spec.full !== undefined ? expected : { changed: [], removed: [], ...expected },
    );
    if (sameVersionAs !== undefined) {
      assertEquals(push.version, this.#versions.get(sameVersionAs));
    }
    if (newVersion) {
      assert(![...this.#versions.values()].includes(push.version), "the version is not new");
    }
    this.#versions.set(spec.nonce, push.version);
  }

  /** Returns the wire form of a nonce. */
  #nonce(nonce: string, type: string): string {
    const typed = this.#protocol === "mesh-config-incremental" && nonce !== "";
    return typed ? `${nonce}/${type}` : nonce;
  }

  #pull(): Push | "nothing" {
    return this.#machine.next() ?? "nothing";
  }

  #status(expected: Readonly<Record<string, Readonly<Record<string, unknown>>>>): void {
    const status = new Map(this.#machine.status().map((s) => [s.type, s]));
    for (const [type, parts] of Object.entries(expected)) {
      const found: Record<string, unknown> = { ...status.get(this.#type(type)) };
      const compared = Object.fromEntries(Object.keys(parts).map((key) => [key, found[key]]));
      assertEquals<unknown>(compared, parts);
    }
  }

  /** Maps a short kind name to this protocol's type name. Returns other names unchanged. */
  #type(name: string = this.#transcript.type ?? "ServiceEntry"): string {
    if (ENVOY_TYPES.has(name)) return ENVOY_TYPES.get(name)!;
    const kind = kindByName(name);
    if (kind === undefined) return name;
    if (this.#protocol === "mcp" || this.#protocol === "dial-out") return kind.collection;
    if (this.#protocol.startsWith("mesh-config")) return `type.googleapis.com/${kind.message}`;
    return `${kind.group}/${kind.versions[0]}/${kind.kind}`;
  }
}

/** Round-trips a request through its wire encoding. */
function roundTrip<T>(
  codec: { encode(message: never): Uint8Array; decode(bytes: Uint8Array): T },
  message: unknown,
): T {
  return codec.decode(codec.encode(message as never));
}

function show(event: Event): string {
  switch (event.kind) {
    case "opened":
      return "opened";
    case "stale":
      return `stale ${bare(event.nonce)}`;
    case "ack":
      return `ack ${bare(event.nonce)}`;
    case "nack":
      return `nack ${bare(event.nonce)}: ${event.message} (${event.code}) [${
        event.names.join(" ")
      }]`;
  }
}

/** Strips the type suffix from a nonce. */
function bare(nonce: string): string {
  return nonce.replace(/\/.*$/, "");
}

function showPush({ type, nonce, content }: Push): unknown {
  if (content.kind === "full") return { type, nonce, full: [...content.collection].map(text) };
  const { changed, removed } = content.diff;
  return { type, nonce, changed: changed.map(text), removed };
}

function text({ name, version, bytes }: { name: string; version: string; bytes: Uint8Array }) {
  assert(bytes.length > 0, `${name}@${version} is sent without content`);
  return `${name}@${version}`;
}

function onlyKeys(object: object, keys: readonly string[]): void {
  for (const key of Object.keys(object)) assert(keys.includes(key), `unknown key ${key}`);
}
