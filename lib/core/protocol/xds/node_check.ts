/** Checks that an xDS client identifies itself. */
import type { Node } from "../../../base/wire/messages.ts";
import type { Failure } from "../subscriptions.ts";

/** Requires a node id in the first request of a stream. Later requests may omit it. */
export class NodeCheck {
  #known = false;

  /** Returns an error if this is the first request and it has no node id. */
  check(node: Node | undefined): Failure | undefined {
    if (this.#known) return undefined;
    if (node === undefined || node.id === "") {
      const message = "node.id is required in the first request of a stream";
      return { ok: false, code: "INVALID_ARGUMENT", message };
    }
    this.#known = true;
    return undefined;
  }
}
