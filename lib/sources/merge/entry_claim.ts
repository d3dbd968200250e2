/**
 * The code that decides conflicts (`sources/hosts/`) does not read ServiceEntries itself. This file
 * decodes a source's entry (a claim) into the summary that the code takes (an offer): the hosts,
 * the ports and the health of the endpoints.
 */
import { cachedByIdentity } from "../../base/util/cached_by_identity.ts";
import { define, type Definition, isSameDefinition } from "../hosts/definition.ts";
import type { EndpointCondition, HostState, Offer, Presence } from "../hosts/offer.ts";
import { keysOf } from "../hosts/ranking.ts";
import { oneSiteKeyOf } from "../../base/model/one_site.ts";
import type { Resource } from "../../base/model/resource.ts";
import { UNHEALTHY_LABEL } from "../../base/model/shared_hosts.ts";
import { RESOLVED_AT_SITE_ANNOTATION } from "../../base/model/tunnel.ts";
import { hostsOfEntry } from "../../core/snapshot/entry_hosts.ts";
import { decodeEntry } from "../../base/wire/decode_entry.ts";
import type { WorkloadEntry } from "../../base/wire/messages.ts";
import type { MergeClaim } from "./claim.ts";

export interface EntryClaim extends MergeClaim {
  /** In lower case, each once. None if the entry cannot be decoded. */
  readonly hosts: readonly string[];
}

export interface ClaimOffer extends Offer {
  readonly claim: EntryClaim;
}

interface Summary {
  readonly wanted: readonly Definition[];
  readonly endpoints: EndpointCondition;
}

const UNDECODABLE: Definition = {
  id: "",
  hosts: [],
  ports: [],
  resolution: "",
  location: "",
  unshareable: "one of them cannot be decoded",
  oneSiteKey: undefined,
};

/** Decodes what an offer needs of an entry. Only contested entries are decoded. */
const summarize = cachedByIdentity((resource: Resource): Summary => {
  const decoded = decodeEntry(resource);
  if (decoded === undefined) return { wanted: [UNDECODABLE], endpoints: "none" };
  const { entry, annotations } = decoded;
  const fields = {
    ...entry,
    hosts: hostsOfEntry(resource),
    hasSelector: entry.workloadSelector !== undefined,
    hasEndpoints: entry.endpoints.length > 0,
    oneSiteKey: oneSiteKeyOf(annotations),
  };
  const wanted = [define(fields)];
  // An edge can send the annotation too, so the endpoints must be valid in a DNS entry.
  const hasOnlyAddresses = entry.resolution === "STATIC" &&
    entry.endpoints.every(({ address }) => !address.startsWith("unix://"));
  // A drained service is STATIC, whatever its endpoints were.
  const mayBeNamed = RESOLVED_AT_SITE_ANNOTATION in annotations || !fields.hasEndpoints;
  if (mayBeNamed && hasOnlyAddresses) {
    wanted.push(define({ ...fields, resolution: "DNS", hasEndpoints: true }));
  }
  return { wanted, endpoints: healthOf(entry.endpoints) };
});

export function entryClaimOf({ source, resource }: MergeClaim): EntryClaim {
  return { source, resource, hosts: hostsOfEntry(resource) };
}

export function keysOfClaim({ resource, hosts }: EntryClaim): string[] {
  return keysOf(resource.name, hosts);
}

function definitionOf(resource: Resource): Definition {
  return summarize(resource).wanted[0]!;
}

/** Whether two entries agree in hosts, ports, resolution and location, and can be merged. */
export function canMerge(a: Resource, b: Resource): boolean {
  const others = summarize(b).wanted;
  return summarize(a).wanted
    .some((one) => !one.unshareable && others.some((other) => isSameDefinition(one, other)));
}

export function hasEndpoints(resource: Resource): boolean {
  return summarize(resource).endpoints !== "none";
}

export function offerOf(claim: EntryClaim, presence: Presence): ClaimOffer {
  const { source, resource } = claim;
  const { wanted, endpoints } = summarize(resource);
  return {
    claim,
    site: source.name,
    entry: resource.name,
    seniority: source.order,
    isLocal: source.order === 0,
    wanted,
    endpoints,
    presence,
    bytes: resource.bytes.length,
  };
}

/** Returns the state of an entry that is served without members. */
export function stateOf({ source, resource }: MergeClaim): HostState {
  const definition = definitionOf(resource);
  return { owner: source.name, entry: resource.name, definition, members: new Set() };
}

function healthOf(endpoints: readonly WorkloadEntry[]): EndpointCondition {
  if (endpoints.length === 0) return "none";
  return endpoints.every(({ labels }) => UNHEALTHY_LABEL in labels) ? "failing" : "healthy";
}
