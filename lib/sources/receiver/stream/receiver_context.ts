/** Defines what an inbound MCP stream needs from its receiver, and creates its state machine. */
import type { BlockCause } from "../../../base/model/blocks.ts";
import { hasFeature } from "../../../base/model/stream_headers.ts";
import { McpSinkMachine } from "../../../core/protocol/mcp/sink.ts";
import type { PushValidator } from "../../ingest/received.ts";
import type { Clock } from "../../../base/util/clock.ts";
import type { Inbox } from "../../../base/util/inbox.ts";
import type { RetryBackoff } from "../../../base/util/pace.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import type { ReceiverObserver } from "./receiver_observer.ts";
import type { Sender } from "../../../core/net/grpc/sender.ts";
import type { Delivery } from "../backend.ts";
import type { Failover } from "./failover_sender.ts";
import type { PushBatches } from "./push_batches.ts";
import type { StandbyStream } from "./standby_stream.ts";
import type { NamedBy } from "./source_name.ts";
import type { SourceConnection } from "../../ingest/source_connection.ts";

export interface ReceiverStreamContext {
  readonly key: number;
  readonly stream: PushStream;
  readonly connection: SourceConnection;
  /** Set on a replica. */
  readonly delivery?: Delivery | undefined;
  /** Set if the stream has stood by until now. */
  readonly standby?: Pick<StandbyStream, "report" | "onRequest"> | undefined;
  readonly failover?: Failover;
  /** Called after each report of the source. */
  readonly reported?: () => void;
  /** Collections to skip, each with its retry time in milliseconds since the epoch. */
  readonly skip: ReadonlyMap<string, number>;
  /** Whether to request one collection at a time. */
  readonly cautious: boolean;
  readonly namedBy: NamedBy;
  readonly instance: string | undefined;
  /** Whether the source supports `initial_resource_versions`. */
  readonly resumes: boolean;
  /** `sink_node.id`. */
  readonly nodeId: string;
  readonly collections: readonly string[];
  /** Set if DestinationRules are requested only to be refused. See `ungranted_rules.ts`. */
  readonly refusalOfRules?: BlockCause | undefined;
  readonly validate: PushValidator;
  readonly batches: PushBatches;
  readonly sender: Sender;
  readonly observer: ReceiverObserver;
  readonly clock: Clock;
  /** Opens the stream's message queue. The callback runs if the queue is evicted to free memory. */
  readonly inbox: (onEvicted: () => void) => Inbox;
  /** The source's backoff after pushes that could not be saved. Outlives the stream. */
  readonly unsaved: RetryBackoff;
  /** Called for each collection that the source responds to. */
  readonly answered: (collection: string) => void;
}

/** Creates the stream's MCP state machine, and declares its collections to the table of sources. */
export function createSinkMachine(context: ReceiverStreamContext): McpSinkMachine {
  const { nodeId, collections, resumes, cautious, skip, connection } = context;
  // Pinnace serves every collection, so a skipped one means that its data is still missing.
  connection.requested?.(
    collections.filter((one) => resumes || !skip.has(one)),
    () => context.stream.traffic.midMessage,
  );
  return new McpSinkMachine({
    ...{ nodeId, collections, resumes, cautious },
    incremental: true,
    digests: hasFeature(context.stream.metadata, "digest"),
    initial: (collection) => connection.initialVersions(collection),
    skip: new Set(skip.keys()),
  });
}
