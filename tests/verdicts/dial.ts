/**
 * Connects the sinks of edges to a receiver in memory, where a simulated clock cannot outrun them.
 *
 * @module
 */
import mcpSink from "../../lib/app/kinds/mcp/mod.ts";
import { FEATURES_OFFER } from "../../lib/base/model/stream_headers.ts";
import { flatten, type Message } from "../../lib/base/wire/compose.ts";
import type { EndStatus, Peer, PushStream } from "../../lib/core/net/grpc/push_stream.ts";
import type { Process } from "../comparison/process.ts";
import { FakeStream } from "../core/net/fakes.ts";
import { stub } from "../stub.ts";

/** One end of a stream. */
class End extends FakeStream {
  other!: End;
  readonly #listening = Promise.withResolvers<void>();

  constructor(
    override readonly path: string,
    headers: Record<string, string>,
    peer: Partial<Peer>,
  ) {
    super({ address: "127.0.0.1", ...peer });
    Object.assign(this.metadata, listsOf(headers));
  }

  override onRequest(callback: (bytes: Uint8Array) => void): void {
    super.onRequest(callback);
    this.#listening.resolve();
  }

  sendHeaders(headers: Record<string, string>): void {
    this.other.responseHeaders = listsOf({ ...FEATURES_OFFER, ...headers });
  }

  override write(message: Message): Promise<void> {
    const { other } = this;
    const bytes = flatten(message).slice();
    other.#listening.promise.then(() => {
      other.traffic.received += bytes.length;
      if (!other.signal.aborted) other.request(bytes);
    });
    return Promise.resolve();
  }

  override end(status?: EndStatus): void {
    super.end(status);
    queueMicrotask(() => {
      if (status) this.other.failure ??= `${status.code}: ${status.message}`;
      this.other.leave();
    });
  }

  override cut(reason: string): void {
    super.cut(reason);
    this.other.leave();
  }
}

/** `identityOf` returns what the certificate of the edge in that folder would prove. */
export function dialInMemory(
  receiver: Process,
  identityOf: (folder: string) => Peer["identity"],
): Disposable {
  const { run } = mcpSink;
  return stub(mcpSink, "run", (config, context, signal) => {
    const dial: typeof context.streams.dial = ({ headers }, _, path) => {
      const outbound = new End(path, headers, {});
      const inbound = new End(path, headers, { identity: identityOf(context.folder) });
      [outbound.other, inbound.other] = [inbound, outbound];
      inbound.sendHeaders({});
      receiver.accept(inbound);
      return Promise.resolve<PushStream>(outbound);
    };
    return run(config, { ...context, streams: { ...context.streams, dial } }, signal);
  });
}

function listsOf(headers: Record<string, string>): Record<string, string[]> {
  return Object.fromEntries(Object.entries(headers).map(([key, value]) => [key, [value]]));
}
