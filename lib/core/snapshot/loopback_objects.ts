/** Finds the ServiceEntries and WorkloadEntries that have a loopback endpoint. */
import { keyOf, type ObjectName } from "../../base/model/blocks.ts";
import type { Finding } from "../../base/model/finding.ts";
import {
  leadsToCaller,
  LOOPBACK_EFFECT,
  LOOPBACK_REMEDY,
  LOOPBACK_RULE,
  REGISTRY_LOOPBACK_REMEDY,
} from "../../base/model/loopback_endpoint.ts";
import type { Resource } from "../../base/model/resource.ts";
import { isResolvedByDns, readEndpointAddresses } from "../../base/wire/entry_head.ts";
import { changesOf } from "./changes_of.ts";
import { decodeObject } from "./decode_object.ts";
import { backendsOf } from "./backends.ts";
import { isOfRegistry, SERVICE_ENTRY, WORKLOAD_ENTRY } from "./instances.ts";
import type { Collections } from "./collection.ts";

export interface LoopbackObject extends ObjectName {
  readonly resource: Resource;
  /** The first such endpoint. */
  readonly address: string;
}

/** Follows successive states, and reads only the objects that have changed. */
export class LoopbackObjects {
  #last: Collections | undefined;
  readonly #found = new Map<string, LoopbackObject>();

  /** The result is sorted by kind and name. */
  in(collections: Collections): LoopbackObject[] {
    for (const kind of [SERVICE_ENTRY, WORKLOAD_ENTRY]) {
      for (const { name, after } of changesOf(this.#last?.get(kind), collections.get(kind))) {
        const address = after && addressesOf(kind, after).find(leadsToCaller);
        if (address === undefined) this.#found.delete(keyOf({ kind, name }));
        else this.#found.set(keyOf({ kind, name }), { kind, name, resource: after!, address });
      }
    }
    this.#last = collections;
    return [...this.#found.keys()].sort().map((key) => this.#found.get(key)!);
  }

  /** Returns those of a state that goes to a cluster, without the blocked ones. */
  writtenIn(collections: Collections, blocked: readonly ObjectName[]): LoopbackObject[] {
    const unwritten = new Set(blocked.map(keyOf));
    return this.in(collections).filter((one) => !unwritten.has(keyOf(one)));
  }
}

/** Returns the warning for an object that leaves its machine without a tunnel. */
export function loopbackFinding({ kind, name, resource, address }: LoopbackObject): Finding {
  const isRegistered = kind === SERVICE_ENTRY && isOfRegistry(resource);
  return {
    severity: "warning",
    rule: isRegistered ? "pinnace/registry-loopback" : LOOPBACK_RULE,
    subject: name,
    message: `has the loopback endpoint ${address}, which ${LOOPBACK_EFFECT}`,
    hint: isRegistered ? REGISTRY_LOOPBACK_REMEDY : LOOPBACK_REMEDY,
  };
}

/** Only a DNS entry without endpoints has to be decoded, because its hosts may be its backends. */
function addressesOf(kind: string, resource: Resource): readonly string[] {
  if (kind === SERVICE_ENTRY) {
    const listed = readEndpointAddresses(resource.bytes) ?? [];
    if (listed.length > 0 || !isResolvedByDns(resource.bytes)) return listed;
  }
  const { spec, annotations } = decodeObject(kind, resource);
  return backendsOf(kind, spec, Object.keys(annotations)).map(({ address }) => address);
}
