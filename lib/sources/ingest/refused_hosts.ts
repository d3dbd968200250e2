/**
 * A source's ServiceEntry may be refused while another source declares the same host. The first
 * source's traffic rules for that host must then not be served, but the merge cannot tell, because
 * it never sees the refused entry. Nor does it see, once the source has disconnected, an entry that
 * moves to another namespace and loses its new host. This file finds those rules, so that they are
 * kept out of the merge.
 */
import type { BlockCause, BlockedObject, ObjectName } from "../../base/model/blocks.ts";
import type { Resource } from "../../base/model/resource.ts";
import { RULE_KINDS } from "../../base/model/shared_hosts.ts";
import { addedHosts } from "../../core/snapshot/entry_hosts.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { referencesOfResource } from "../../core/safety/references.ts";
import { findByHost } from "../../core/safety/resolve/host_index.ts";
import type { Collections } from "../../core/snapshot/collection.ts";

export interface JudgedChange extends ObjectName {
  readonly desired: Resource | undefined;
  readonly cause?: BlockCause | undefined;
}

/** Returns the conflict of a rule, if its source loses those of `hosts` that another one has. */
type Predict = (
  kind: string,
  rule: Resource,
  hosts: readonly string[],
) => BlockedObject | undefined;

export class RefusedHosts {
  readonly #stored: Collections;
  readonly #predict: Predict;
  readonly #hosts: ReadonlySet<string>;

  /** `stored` is the source's set. */
  constructor(changes: readonly JudgedChange[], stored: Collections, predict: Predict) {
    this.#stored = stored;
    this.#predict = predict;
    const entries = changes.filter(({ kind }) => kind === SERVICE_ENTRY);
    const removed = new Set(entries.filter(({ desired }) => !desired).map(shortNameOf));
    const unseen = entries.filter((one) =>
      isRefusal(one.cause) || (one.cause?.code === "conflict" && removed.has(shortNameOf(one)))
    );
    const hosts = unseen.flatMap(({ kind, name, desired }) =>
      desired ? addedHosts(stored.get(kind)?.get(name), desired) : []
    );
    this.#hosts = new Set(hosts);
  }

  /** Returns the conflict of a change, if it is a rule that gives way. */
  conflictOf({ kind, desired, cause }: JudgedChange): BlockedObject | undefined {
    if (this.#hosts.size === 0 || !RULE_KINDS.includes(kind)) return undefined;
    if (desired === undefined || isRefusal(cause)) return undefined;
    const hosts = referencesOfResource(kind, desired).hosts.filter((one) => this.#hosts.has(one));
    if (hosts.length === 0 || this.#predict(kind, desired, hosts) === undefined) return undefined;
    // The old half of a refused rename still stands for its hosts. Finding it is the costly step.
    const entries = this.#stored.get(SERVICE_ENTRY);
    const lost = hosts.filter((one) =>
      !entries || findByHost(SERVICE_ENTRY, entries, one).length === 0
    );
    return lost.length === 0 ? undefined : this.#predict(kind, desired, lost);
  }

  /** Returns the rules in the set that give way. */
  storedRules(): ObjectName[] {
    return RULE_KINDS.flatMap((kind) => {
      const all = this.#stored.get(kind);
      const rules = new Set(
        all && this.#hosts.values().flatMap((one) => findByHost(kind, all, one)),
      );
      return Array.from(rules, (desired) => ({ kind, name: desired.name, desired }))
        .filter((rule) => this.conflictOf(rule) !== undefined);
    });
  }
}

function isRefusal(cause: BlockCause | undefined): boolean {
  return cause?.code === "rejected" && cause.waitsFor === undefined;
}

function shortNameOf({ name }: ObjectName): string {
  return name.slice(name.indexOf("/") + 1);
}
