/** Finds the served entries, from any source, that lead connections to the wrong backend. */
import { Multimap } from "../base/indexes/multimap.ts";
import { changesOf } from "../snapshot/changes_of.ts";
import type { Collection } from "../snapshot/collection.ts";
import type { Finding } from "../model/finding.ts";
import type { Settings } from "../model/settings.ts";
import type { Snapshot } from "../snapshot/snapshot.ts";
import type { Resource } from "../model/resource.ts";
import { isOfRegistry, SERVICE_ENTRY } from "../snapshot/instances.ts";
import { readEndpointAddresses, readProtocolNames } from "../wire/entry_head.ts";
import { isLoopback } from "../base/loopback.ts";
import { isOpaque } from "../model/opaque_protocol.ts";
import { decodeEntry } from "../wire/decode_entry.ts";
import { listFirst, plural } from "../base/text.ts";
import { parseHostPort } from "../config/settings/address.ts";
import { TUNNEL_ANNOTATION } from "../model/tunnel.ts";

/** The findings of one rule that are listed. */
const MAX_FINDINGS = 20;
const MAX_NAMED = 5;

interface Facts {
  readonly host: string;
  readonly addresses: readonly string[];
  readonly opaquePorts: readonly number[];
  /** A loopback endpoint of a registry's service. */
  readonly loopback: string | undefined;
  /** Whether a service with such an endpoint has `tunnel: false`. */
  readonly avoidsTunnel: boolean;
}

interface Entry extends Facts {
  readonly name: string;
}

/** Follows successive snapshots, and reads only the entries that have changed. */
export class MisdirectedTraffic {
  #last: Collection | undefined;
  /** The usual entry has nothing to report, and is absent. */
  readonly #entries = new Map<string, Entry>();
  /** The entries that can have a finding whatever the others are. */
  readonly #suspects = new Set<Entry>();
  readonly #byListener = new Multimap<Entry>();
  readonly #sharedListeners = new Set<string>();

  findings({ collections, origins, settings }: Snapshot): Finding[] {
    const all = collections.get(SERVICE_ENTRY)!;
    for (const { name, after } of changesOf(this.#last, all)) {
      const facts = after && readFacts(after);
      this.#remove(name);
      if (facts) this.#add({ ...facts, name });
    }
    this.#last = all;
    const sharing = this.#sharedListeners.values().flatMap((one) => this.#byListener.get(one));
    const entries = [...new Set([...this.#suspects, ...sharing])]
      .sort((a, b) => a.name < b.name ? -1 : 1);
    const isRemote = ({ name }: Entry) => origins?.get(SERVICE_ENTRY)?.get(name) !== undefined;
    return [
      capturedPorts(entries.filter((one) => settings.sinks.length > 0 || isRemote(one))),
      takenAddresses(entries, isRemote),
      loopbackEndpoints(
        entries.filter((one) => one.loopback !== undefined && reachesOtherMachines(one, settings)),
      ),
    ].flatMap(bounded);
  }

  #add(entry: Entry): void {
    this.#entries.set(entry.name, entry);
    if (entry.loopback !== undefined || capturesPorts(entry)) this.#suspects.add(entry);
    for (const listener of listenersOf(entry)) {
      this.#byListener.add(listener, entry);
      if (this.#byListener.count(listener) > 1) this.#sharedListeners.add(listener);
    }
  }

  #remove(name: string): void {
    const entry = this.#entries.get(name);
    if (entry === undefined) return;
    this.#entries.delete(name);
    this.#suspects.delete(entry);
    for (const listener of listenersOf(entry)) {
      this.#byListener.delete(listener, entry);
      if (this.#byListener.count(listener) < 2) this.#sharedListeners.delete(listener);
    }
  }
}

function listenersOf({ addresses, opaquePorts }: Facts): string[] {
  return addresses.flatMap((address) => opaquePorts.map((port) => `${address}:${port}`));
}

function capturesPorts({ addresses, opaquePorts }: Facts): boolean {
  return addresses.length === 0 && opaquePorts.length > 0;
}

function readFacts(resource: Resource): Facts | undefined {
  const loopback = readEndpointAddresses(resource.bytes)
    ?.find((address) => /^(?:127\.|::|localhost$)/.test(address) && isLoopback(address));
  const isLocal = loopback !== undefined && isOfRegistry(resource);
  const entry = readProtocolNames(resource.bytes)?.some(isOpaque)
    ? decodeEntry(resource)?.entry
    : undefined;
  if (entry === undefined && !isLocal) return undefined;
  // With resolution NONE, a connection goes on to the address that it was made to.
  const ports = entry === undefined || entry.resolution === "NONE" ? [] : entry.ports;
  return {
    host: entry?.hosts[0] ?? "",
    addresses: entry?.addresses ?? [],
    opaquePorts: ports.filter(({ protocol }) => isOpaque(protocol)).map(({ number }) => number),
    loopback: isLocal ? loopback : undefined,
    avoidsTunnel: isLocal && decodeEntry(resource)?.annotations[TUNNEL_ANNOTATION] === "false",
  };
}

/** https://istio.io/latest/docs/ops/configuration/traffic-management/dns-proxy/#external-tcp-services-without-vips */
function capturedPorts(entries: readonly Entry[]): Finding[] {
  return entries.filter(capturesPorts)
    .map(({ name, host, opaquePorts }) => ({
      severity: "warning",
      rule: "pinnace/tcp-captures-port",
      subject: name,
      message: `${host} is TCP without an address, so a sidecar without DNS capture may send it ` +
        `the connections to any host on port ${listFirst(opaquePorts.map(String), MAX_NAMED)}`,
      hint: "set `defaults: { addresses: auto }` where the service is defined, or give it " +
        "`addresses`; clients must then resolve its host to that address",
    }));
}

/** The loader reports collisions among local services. */
function takenAddresses(entries: readonly Entry[], isRemote: (entry: Entry) => boolean): Finding[] {
  const holders = new Map<string, Entry>();
  const findings: Finding[] = [];
  for (const entry of entries) {
    const { name, host } = entry;
    for (const listener of listenersOf(entry)) {
      const holder = holders.get(listener) ?? entry;
      holders.set(listener, holder);
      if (holder.host === host || !(isRemote(entry) || isRemote(holder))) continue;
      findings.push({
        severity: "warning",
        rule: "pinnace/tcp-port-taken",
        subject: name,
        message: `${host} shares ${listener} with ${holder.name}, so only one of them is reached`,
        hint: "change `addresses` of one, or set another range in `defaults.addresses`",
      });
    }
  }
  return findings;
}

function loopbackEndpoints(entries: readonly Entry[]): Finding[] {
  return entries.map(({ name, loopback }) => ({
    severity: "warning",
    rule: "pinnace/registry-loopback",
    subject: name,
    message: `has the loopback endpoint ${loopback}, which leads a client on another machine, or ` +
      "in a pod, to itself",
    hint: "register an address that clients can reach, or leave the service out with `services`",
  }));
}

function reachesOtherMachines({ avoidsTunnel }: Entry, { sinks, listen }: Settings): boolean {
  const isOwn = (address: string) =>
    address.startsWith("unix:") || isLoopback(parseHostPort(address)?.host ?? "");
  const direct = sinks.filter(({ tunnel }) => tunnel === undefined || avoidsTunnel);
  return [...direct, ...listen].some((one) => !("address" in one) || !isOwn(String(one.address)));
}

function bounded(findings: readonly Finding[]): readonly Finding[] {
  if (findings.length <= MAX_FINDINGS) return findings;
  const { subject: _, ...first } = findings[0]!;
  const message = `the same applies to ${plural(findings.length - MAX_FINDINGS, "more service")}`;
  return [...findings.slice(0, MAX_FINDINGS), { ...first, message }];
}
