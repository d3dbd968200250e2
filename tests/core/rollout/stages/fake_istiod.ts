/** A peer that introduces itself as istiod, and records each state of one service. */
import { decodeObject } from "../../../../lib/core/snapshot/decode_object.ts";
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import type { SpecByKind, WorkloadEntry } from "../../../../lib/base/wire/istio.ts";
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
} from "../../../../lib/base/wire/messages.ts";
import { hasLabels } from "../../../../lib/base/model/in_service.ts";
import { openStream, PEER_PROTOCOLS } from "../../../app/daemon/peer.ts";
import { until } from "../../../interop/lib/wait.ts";

const KINDS = ["ServiceEntry", "WorkloadEntry", "DestinationRule", "VirtualService"] as const;

type Kind = typeof KINDS[number];

const typeUrlOf = (kind: string): string => `networking.istio.io/v1/${kind}`;

export class FakeIstiod implements Disposable {
  /** Each distinct {@link state} so far, from the first complete one on. */
  readonly history: string[] = [];
  /** Whether a route has ever led to a subset without endpoints. */
  wasBroken = false;
  readonly #specs = new Map<string, readonly unknown[]>();
  readonly #id: string;
  readonly #userAgentName: string;
  #stream: PushStream | undefined;
  /** Set while ACKs are kept back. */
  #unsent: (() => void)[] | undefined;

  /** A peer with a user agent is not istiod, as another Pinnace is not. */
  constructor(userAgentName = "", id = "istiod-1") {
    this.#id = id;
    this.#userAgentName = userAgentName;
  }

  get endpoints(): WorkloadEntry[] {
    return this.#all("ServiceEntry").flatMap(({ endpoints }) => endpoints);
  }

  /** The routed subsets, the defined subsets, and the versions of the endpoints. */
  get state(): string {
    const routed = this.#routed.map(({ subset, weight }) => `${subset}:${weight}`);
    const subsets = this.#subsets.map(({ name }) => name).sort();
    const versions = this.endpoints.map(({ labels }) => labels["version"]).sort();
    return `route ${routed} | subsets ${subsets} | endpoints ${versions}`;
  }

  /** Keeps the objects of an earlier stream, as istiod does. `lifetime` is in milliseconds. */
  async connect(address: string, lifetime?: number): Promise<void> {
    const stream = this.#stream = await openStream(address, PEER_PROTOCOLS.sotw.path, lifetime);
    const node = {
      id: this.#id,
      userAgentName: this.#userAgentName,
      metadata: { fields: { GENERATOR: { stringValue: "api" } } },
    };
    // A stream takes one write at a time, and reports its own failure.
    let written: Promise<unknown> = Promise.resolve();
    const request = (typeUrl: string, responseNonce = "", versionInfo = ""): void => {
      const bytes = discoveryRequestCodec.encode({ node, typeUrl, responseNonce, versionInfo });
      written = written.then(() => stream.write({ pieces: [bytes], length: bytes.length }))
        .catch(() => {});
    };
    stream.onRequest((bytes) => {
      const { typeUrl, resources, nonce, versionInfo } = discoveryResponseCodec.decode(bytes);
      this.take(typeUrl.split("/").at(-1)!, resources.map(({ value }) => value));
      const ack = () => request(typeUrl, nonce, versionInfo);
      if (this.#unsent === undefined) ack();
      else this.#unsent.push(ack);
    });
    for (const kind of KINDS) request(typeUrlOf(kind));
  }

  holdAcks(): void {
    this.#unsent ??= [];
  }

  releaseAcks(): void {
    const unsent = this.#unsent ?? [];
    this.#unsent = undefined;
    for (const ack of unsent) ack();
  }

  async reaches(state: string): Promise<void> {
    await until(state, () => {
      if (this.history.at(-1) === state) return true;
      throw new Error(`its states were:\n${this.history.join("\n")}`);
    }, { deadline: 20_000, every: 10 });
  }

  /** Like {@link reaches}, for a state that does not last. */
  async passes(state: string): Promise<void> {
    await until(state, () => this.history.includes(state), { deadline: 20_000, every: 10 });
  }

  [Symbol.dispose](): void {
    this.#unsent = undefined;
    this.#stream?.end();
  }

  get #routed(): { subset: string; weight: number }[] {
    return this.#all("VirtualService").flatMap(({ http }) => http).flatMap(({ route }) => route)
      .map(({ destination, weight }) => ({ subset: destination!.subset, weight }));
  }

  get #subsets(): SpecByKind["DestinationRule"]["subsets"] {
    return this.#all("DestinationRule").flatMap(({ subsets }) => subsets);
  }

  #all<One extends Kind>(kind: One): readonly SpecByKind[One][] {
    return (this.#specs.get(kind) ?? []) as SpecByKind[One][];
  }

  protected take(kind: string, resources: readonly Uint8Array[]): void {
    const decode = (bytes: Uint8Array) => decodeObject(kind, { name: "", version: "", bytes }).spec;
    this.#specs.set(kind, resources.map(decode));
    if (this.#specs.size < KINDS.length) return;
    if (this.history.at(-1) !== this.state) this.history.push(this.state);
    this.wasBroken ||= this.#routed.some(({ subset }) => {
      const defined = this.#subsets.find(({ name }) => name === subset);
      return !defined || !this.endpoints.some((one) => hasLabels(one, defined.labels));
    });
  }
}

/** Acknowledges every push without reading its objects. */
export class AckingIstiod extends FakeIstiod {
  protected override take(): void {}
}
