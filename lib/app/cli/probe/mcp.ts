/** The probe's MCP client. */
import { McpSinkMachine } from "../../../core/protocol/mcp/sink.ts";
import { RESOURCE_SOURCE_PATH } from "../../../core/server/services/method_paths.ts";
import { requestResourcesCodec, resourcesCodec } from "../../../base/wire/messages.ts";
import type { ProbeClient } from "./client.ts";
import { SubscriptionTracker } from "./subscription_tracker.ts";
import type { ProbeOptions } from "./options.ts";
import { decodeLimits, fromMcp } from "./push.ts";

/** Creates the sink side of an MCP stream. */
export function mcpClient({ node, types, incremental }: ProbeOptions): ProbeClient {
  const collections = types.map(({ typeUrl }) => typeUrl);
  const tracker = new SubscriptionTracker(types);
  const machine = new McpSinkMachine({
    nodeId: node.id ?? "",
    collections,
    incremental,
    initial: () => ({}),
  });
  return {
    path: RESOURCE_SOURCE_PATH,
    next() {
      const request = machine.next();
      return request && requestResourcesCodec.encode(request);
    },
    receive(bytes) {
      const message = resourcesCodec.decode(bytes, decodeLimits(bytes));
      const { collection: type, nonce, systemVersionInfo: version, incremental } = message;
      const received = machine.receive({ type, nonce, version, incremental }, Date.now());
      switch (received.kind) {
        case "error":
          return { kind: "wrong", message: received.message };
        case "difference":
          return { kind: "wrong", message: `${type}: ${received.message}` };
        case "trigger":
          return {
            kind: "other",
            message: "received a trigger response: the server expects a request first",
          };
        case "buckets": // follows only a digest, which a probe never sends
        case "unasked":
          return { kind: "other", message: `received ${type}, which was not requested` };
        case "push": {
          const resources = message.resources.map(fromMcp);
          const removed = message.removedResources;
          return { kind: "push", push: { type, version, nonce, incremental, resources, removed } };
        }
      }
    },
    settle(push, error) {
      machine.settle(push.type, push.nonce, error);
      tracker.record(push, error !== undefined);
    },
    progress: () => tracker.progress(),
  };
}
