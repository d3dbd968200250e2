/**
 * What a stream of a source works with.
 *
 * @module
 */
import { McpSinkMachine } from "../../protocol/mcp/sink.ts";
import type { PushValidator } from "../../ingest/received.ts";
import type { Clock } from "../../base/clock.ts";
import type { Inbox } from "../../base/inbox.ts";
import type { Retries } from "../../base/pace.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import type { ReceiverObserver } from "./receiver_observer.ts";
import type { Sender } from "../../net/grpc/sender.ts";
import type { NamedBy } from "./source_name.ts";
import type { SourceConnection } from "../../ingest/source_registry.ts";

/** What a stream of a source is made of. */
export interface ReceivingParts {
  readonly key: number;
  readonly stream: PushStream;
  readonly connection: SourceConnection;
  /** Collections not to ask for before these times. Milliseconds since the epoch. */
  readonly skip: ReadonlyMap<string, number>;
  /** Whether to ask for one collection at a time. */
  readonly cautious: boolean;
  readonly namedBy: NamedBy;
  readonly instance: string | undefined;
  /** Whether it heeds `initial_resource_versions`. */
  readonly resumes: boolean;
  /** `sink_node.id`. */
  readonly nodeId: string;
  readonly collections: readonly string[];
  readonly judge: PushValidator;
  readonly sender: Sender;
  readonly observer: ReceiverObserver;
  readonly clock: Clock;
  /** Opens what holds its messages until it is given up. */
  readonly inbox: (givenUp: () => void) => Inbox;
  /** Attempts of the source to have its pushes saved; outlives the stream. */
  readonly unsaved: Retries;
  /** Told of each collection about which the source answers. */
  readonly answered: (collection: string) => void;
}

/** The machine that speaks on such a stream. */
export function machineOf(parts: ReceivingParts): McpSinkMachine {
  const { nodeId, collections, resumes, cautious, skip, connection } = parts;
  // Pinnace serves every collection, so a skipped one means that its data is still missing.
  connection.requested?.(
    collections.filter((one) => resumes || !skip.has(one)),
    () => parts.stream.traffic.midMessage,
  );
  return new McpSinkMachine({
    ...{ nodeId, collections, resumes, cautious },
    incremental: true,
    initial: (collection) => connection.held(collection),
    skip: new Set(skip.keys()),
  });
}
