/**
 * Sites can share a host only if their ServiceEntries have the same hosts, ports, resolution and
 * location. These fields are an entry's definition. This file extracts the definition, and
 * describes how two definitions differ.
 */
import { isMachinesHost } from "../../base/model/cluster_move.ts";
import type { OneSiteKey } from "../../base/model/one_site.ts";
import { intern } from "../../base/util/intern.ts";
import { formatNames } from "../../core/convert/rules/names.ts";
import { contentHash } from "../../base/wire/hash.ts";

export interface Definition {
  /** A hash of the hosts, ports, resolution and location. Clusters store it in selectors. */
  readonly id: string;
  /** In lower case, and sorted. A wildcard is compared as text. */
  readonly hosts: readonly string[];
  /** Each as `80/HTTP http`, sorted. */
  readonly ports: readonly string[];
  readonly resolution: string;
  readonly location: string;
  /** The reason why no other site can add endpoints to it, if there is one. */
  readonly unshareable: string | undefined;
  /** The key that limits its service to one site. The ID then differs too. */
  readonly oneSiteKey: OneSiteKey | undefined;
}

interface Port {
  readonly number: number;
  readonly protocol: string;
  readonly name: string;
}

export interface DefinitionFields {
  /** In lower case. */
  readonly hosts: readonly string[];
  readonly ports: readonly Port[];
  readonly resolution: string | number;
  readonly location: string | number;
  readonly hasSelector: boolean;
  readonly hasEndpoints: boolean;
  readonly oneSiteKey?: OneSiteKey | undefined;
}

export const DEFINITION_ID_PREFIX = "shared-";

export function define(fields: DefinitionFields): Definition {
  const { resolution, location } = fields;
  const oneSiteKey = fields.hosts.some(isMachinesHost) ? "toCluster" : fields.oneSiteKey;
  const hosts = fields.hosts.toSorted();
  const ports = fields.ports.map(describePort).map(intern).sort();
  const text = JSON.stringify([hosts, ports, resolution, location]);
  const hash = contentHash(oneSiteKey ? [text, oneSiteKey] : [text]);
  return {
    id: intern(DEFINITION_ID_PREFIX + hash),
    hosts,
    ports,
    resolution: `${resolution}`,
    location: `${location}`,
    unshareable: whyUnshareable({ ...fields, oneSiteKey }),
    oneSiteKey,
  };
}

export function isSameDefinition(a: Definition, b: Definition): boolean {
  return a.id === b.id && a.unshareable === b.unshareable;
}

export function differsOnlyInResolution(a: Definition, b: Definition): boolean {
  const rest = ({ hosts, ports, location }: Definition) => JSON.stringify([hosts, ports, location]);
  return a.resolution !== b.resolution && rest(a) === rest(b);
}

/** Returns the reason why two entries cannot be merged, or undefined if they can. */
export function describeDifference(a: Definition, b: Definition): string | undefined {
  if (a.id === b.id) return a.unshareable ?? b.unshareable;
  if (a.hosts.join() !== b.hosts.join()) {
    const own = listMissing(a.hosts, b.hosts);
    return `their hosts are not identical (${own} and ${listMissing(b.hosts, a.hosts)})`;
  }
  if (a.resolution !== b.resolution) {
    return `their resolutions differ (${a.resolution} and ${b.resolution})`;
  }
  if (a.location !== b.location) return `their locations differ (${a.location} and ${b.location})`;
  return `their ports differ (${listMissing(a.ports, b.ports)} and ${
    listMissing(b.ports, a.ports)
  })`;
}

export function portNumbersOf({ ports }: Definition): number[] {
  return ports.map((port) => Number.parseInt(port));
}

function describePort({ number, protocol, name }: Port): string {
  return `${number}/${protocol.toUpperCase()} ${name}`;
}

/** Leaves out the common items, or the shortened list might hide the difference. */
function listMissing(items: readonly string[], others: readonly string[]): string {
  const common = new Set(others);
  const missing = items.filter((item) => !common.has(item));
  return missing.length === 0 ? "none" : formatNames(missing);
}

function whyUnshareable(
  { resolution, hasSelector, hasEndpoints, oneSiteKey }: DefinitionFields,
): string | undefined {
  if (oneSiteKey) return `one of them has ${oneSiteKey}`;
  if (hasSelector) return "one of them uses a workloadSelector";
  if (resolution === "STATIC" || resolution === "NONE") return undefined;
  if (resolution === "DNS_ROUND_ROBIN") return "DNS_ROUND_ROBIN allows only one endpoint";
  if (hasEndpoints) return undefined;
  return "one of them has no endpoints and resolves its hosts through DNS";
}
