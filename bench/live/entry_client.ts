/**
 * An xDS client that decodes ServiceEntries, to time the push that has a certain change.
 *
 * @module
 */
import { dialStream } from "../../lib/core/net/dial/dial.ts";
import {
  deltaDiscoveryResponseCodec,
  discoveryRequestCodec,
  discoveryResponseCodec,
  mcpResourceCodec,
  type ServiceEntry,
  serviceEntryCodec,
} from "../../lib/base/wire/messages.ts";
import { PEER_PROTOCOLS, send } from "../../tests/app/daemon/peer.ts";
import { pause } from "../programs.ts";

interface Protocol {
  readonly path: string;
  readonly first: Uint8Array;
  read(bytes: Uint8Array): { readonly ack: Uint8Array; readonly resources: readonly Uint8Array[] };
}

export const DELTA: Protocol = {
  path: PEER_PROTOCOLS.delta.path,
  first: PEER_PROTOCOLS.delta.request("", ""),
  read(bytes) {
    const { resources, nonce } = deltaDiscoveryResponseCodec.decode(bytes);
    const ack = PEER_PROTOCOLS.delta.request(nonce, "");
    return { ack, resources: resources.map(({ resource }) => resource!.value) };
  },
};

/** Nacos's Istio module ends a delta stream, and knows only this version of the type. */
export const SOTW_V1ALPHA3: Protocol = {
  path: PEER_PROTOCOLS.sotw.path,
  first: sotwRequest("", ""),
  read(bytes) {
    const { resources, nonce, versionInfo } = discoveryResponseCodec.decode(bytes);
    return { ack: sotwRequest(nonce, versionInfo), resources: resources.map(({ value }) => value) };
  },
};

function sotwRequest(responseNonce: string, versionInfo: string): Uint8Array {
  const typeUrl = "networking.istio.io/v1alpha3/ServiceEntry";
  return discoveryRequestCodec.encode({
    node: { id: "bench" },
    typeUrl,
    responseNonce,
    versionInfo,
  });
}

/** Keeps one stream open, and reopens it 1 s after the server ends it. */
export class EntryClient implements Disposable {
  /** By the first label of the host, which is the service's name. */
  readonly entries = new Map<string, ServiceEntry>();
  /** `at` is the time of the ACK, in milliseconds since the epoch. */
  onEntry: (service: string, entry: ServiceEntry, at: number) => void = () => {};
  /** The number of streams that the server ended. */
  ended = 0;
  readonly #stopped = new AbortController();

  constructor(address: string, protocol: Protocol) {
    this.#run(address, protocol).catch((error) => {
      if (!this.#stopped.signal.aborted) throw error;
    });
  }

  [Symbol.dispose](): void {
    this.#stopped.abort();
  }

  async #run(address: string, { path, first, read }: Protocol): Promise<void> {
    const [host, port] = address.split(":");
    for (const { signal } = this.#stopped; !signal.aborted; this.ended++) {
      const stream = await dialStream({ host: host!, port: Number(port) }, path, {
        ...{ metadata: {}, signal, maxReceive: 256 * 1024 * 1024 },
        now: () => performance.now(),
      });
      const closed = Promise.withResolvers();
      stream.signal.addEventListener("abort", closed.resolve);
      stream.onRequest((bytes) => {
        const { ack, resources } = read(bytes);
        send(stream, ack);
        this.#take(resources, Date.now());
      });
      send(stream, first);
      if (!stream.signal.aborted) await closed.promise;
      await pause(1000);
    }
  }

  #take(resources: readonly Uint8Array[], at: number): void {
    for (const resource of resources) {
      const entry = serviceEntryCodec.decode(mcpResourceCodec.decode(resource).body!.value);
      const service = entry.hosts[0]!.split(".")[0]!;
      this.entries.set(service, entry);
      this.onEntry(service, entry, at);
    }
  }
}
