/** Finds the rules and endpoints that are served for a host, but come from other sources. */
import { SOURCE_LABEL, sourceLabel } from "../../core/convert/source_label.ts";
import { SERVICE_ENTRY } from "../../core/snapshot/instances.ts";
import { trafficObjectOf } from "../../core/safety/resolve/host_changes.ts";
import { HostIndex } from "../../core/safety/resolve/host_index.ts";
import type { TrafficObject } from "../../core/safety/resolve/needs.ts";
import type { Union } from "./union.ts";

export class OtherObjects {
  readonly #union: Union;
  readonly #indexes = new Map<string, HostIndex>();

  constructor(union: Union) {
    this.#union = union;
  }

  /** The results have names that no object of `source` can have, so that none replaces them. */
  find(source: string, kind: string, host: string): TrafficObject[] {
    const union = this.#union;
    if (!this.#indexes.has(kind)) this.#indexes.set(kind, new HostIndex(kind));
    const served = this.#indexes.get(kind)!.find(union.collections.get(kind)!, host);
    return served.flatMap((resource) => {
      const isShared = kind === SERVICE_ENTRY && union.shared.has(resource.name);
      if (!isShared && union.owner(kind, resource.name) === source) return [];
      const object = { ...trafficObjectOf(kind, resource), name: `${resource.name}/other` };
      return isShared ? withoutEndpointsOf(source, object) : object;
    });
  }
}

function withoutEndpointsOf(source: string, entry: TrafficObject): TrafficObject {
  const own = sourceLabel(source);
  const { endpoints: all = [] } = entry.spec;
  const endpoints = all.filter(({ labels }) => labels?.[SOURCE_LABEL] !== own);
  return { ...entry, spec: { ...entry.spec, endpoints } };
}
