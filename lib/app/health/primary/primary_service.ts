/**
 * One service with `healthCheck.primary`: its versions, and the endpoint that each of them serves.
 * A pin or a later wave can have a version that lacks the newest one's endpoints. No I/O or clock.
 */
import type { PrimaryFault } from "../../../base/model/check_results.ts";
import type { ServedPrimary } from "../../../base/model/primary.ts";
import type { Resource } from "../../../base/model/resource.ts";
import type { Service } from "../../../base/model/service.ts";
import { parseRecord } from "../../../base/model/service_record.ts";
import { checkedEndpoints, type CheckTarget } from "../target.ts";
import { type Choice, choiceOf, indexOfChoice, type SavedChoices, weightOf } from "./choices.ts";
import { choosePrimary, type Streak } from "./choose.ts";

export interface Version {
  readonly service: Service;
  /** The check of each endpoint, in the order of the file. */
  readonly targets: readonly CheckTarget[];
  /** Undefined while it waits for its first checks. */
  served?: { readonly choice: Choice; readonly index: number };
  /** Set if no check passes, or too many. `isImmediate` if none passed for the first choice. */
  fault?:
    | { readonly kind: PrimaryFault; readonly since: number; readonly isImmediate: boolean }
    | undefined;
}

export interface Evidence {
  readonly streakOf: (target: CheckTarget) => Streak;
  /** Returns the addresses that were served before the service had a choice. */
  readonly formerAddresses: () => ReadonlySet<string>;
  /** Whether the wait for the first checks has ended. */
  readonly isOverdue: boolean;
  /** The choice of the site's active edge, while this one stands by. */
  readonly lead?: ServedPrimary | undefined;
  readonly now: number;
}

/** A change of the served endpoint. */
export interface Switch {
  readonly version: Version;
  readonly from: Choice | undefined;
  readonly to: Choice;
  /** Whether clients have the new endpoint already, from the site's active edge. */
  readonly isLed: boolean;
}

export class PrimaryService {
  /** By the version of the record. */
  #versions = new Map<string, Version>();
  /** The newest first. */
  #choices: readonly Choice[];
  /** The choice of each version before a restart. */
  readonly #restored = new Map<string, Choice>();

  constructor(saved: SavedChoices["primaries"] = []) {
    this.#choices = saved.map(({ address, ports, weight, versions }) => {
      const choice = { address, ports, weight };
      for (const version of versions) this.#restored.set(version, choice);
      return choice;
    });
  }

  /** The versions of the first waves come first. */
  get versions(): ReadonlyMap<string, Version> {
    return this.#versions;
  }

  get isWaiting(): boolean {
    return this.#versions.values().some(({ served }) => served === undefined);
  }

  /** Makes these records its versions. A new one keeps the served endpoint if it lists that. */
  setRecords(records: readonly Resource[]): void {
    this.#versions = new Map(records.map((record) => [record.version, this.#versionOf(record)]));
  }

  /** Whether `service` may be this one under another name. */
  isPredecessorOf(service: Service): boolean {
    const hosts = [...this.#versions.values()].flatMap((one) => one.service.hosts);
    return service.hosts.some((host) => hosts.includes(host)) ||
      this.#choices.some((choice) => indexOfChoice(choice, service) !== undefined);
  }

  /** Applies the latest results to every version. Returns those whose endpoint has changed. */
  choose(evidence: Evidence): Switch[] {
    const switches = [...this.#versions.values()].flatMap((one) => this.#chooseIn(one, evidence));
    const used = new Set(this.#versions.values().map(({ served }) => served?.choice));
    if (used.size > 0 && !used.has(undefined)) {
      this.#choices = this.#choices.filter((choice) => used.has(choice));
      this.#restored.clear();
    }
    return switches;
  }

  saved(): SavedChoices["primaries"] {
    const users = (choice: Choice): string[] =>
      [...this.#versions].filter(([, { served }]) => served?.choice === choice).map(([id]) => id);
    return this.#choices.map((choice) => ({ ...choice, versions: users(choice) }));
  }

  #versionOf(record: Resource): Version {
    const known = this.#versions.get(record.version);
    if (known !== undefined) return known;
    const { service } = parseRecord(record);
    const targets = checkedEndpoints(service).map(({ target }) => target);
    const restored = this.#restored.get(record.version);
    for (const choice of restored === undefined ? this.#choices : [restored, ...this.#choices]) {
      const index = indexOfChoice(choice, service);
      if (index === undefined) continue;
      // An unrelated edit must not end an alert, or start its delay again.
      const { fault } = this.#versions.values().find((one) => one.served?.choice === choice) ?? {};
      return { service, targets, served: { choice, index }, fault };
    }
    return { service, targets };
  }

  #chooseIn(version: Version, evidence: Evidence): Switch[] {
    const { service, targets, served } = version;
    const endpoints = targets.map(evidence.streakOf);
    const situation = {
      endpoints,
      served: served?.index,
      fallback: served === undefined ? fallbackOf(service, evidence) : served.index,
      isOverdue: evidence.isOverdue,
      anyMember: service.healthCheck?.anyMember === true,
    };
    // A standby has the served endpoint, unless its own checks would switch away from that.
    const { lead } = evidence;
    const led = lead && indexOfChoice(lead, service);
    const isLed = led !== undefined && choosePrimary({ ...situation, served: led }) === led;
    const index = isLed ? led : choosePrimary(situation);
    if (index === undefined) return [];
    updateFault(version, endpoints, index, evidence.now);
    const weight = isLed ? weightOf(lead!) : undefined;
    const hasWeight = (one: Choice): boolean => weight === undefined || one.weight === weight;
    if (index === served?.index && hasWeight(served.choice)) return [];
    const from = served?.choice ?? this.#choices[0];
    const choice =
      this.#choices.find((one) => indexOfChoice(one, service) === index && hasWeight(one)) ??
        this.#add({ ...choiceOf(service, index, this.#choices[0]), ...(weight && { weight }) });
    version.served = { choice, index };
    return [{ version, from, to: choice, isLed }];
  }

  #add(choice: Choice): Choice {
    this.#choices = [choice, ...this.#choices];
    return choice;
  }
}

function fallbackOf({ endpoints }: Service, { formerAddresses }: Evidence): number {
  const former = formerAddresses();
  return Math.max(0, endpoints.findIndex(({ address }) => former.has(address)));
}

/** Call it before the version gets the endpoint at `index`. */
function updateFault(
  version: Version,
  endpoints: readonly Streak[],
  index: number,
  now: number,
): void {
  const { fault, served, service } = version;
  const passing = endpoints.filter(({ passes }) => passes > 0).length;
  // Without a result, as just after a restart, the served endpoint may well be the primary.
  const isUnknown = passing === 0 && served !== undefined && endpoints[index]!.failures === 0;
  if (isUnknown) return;
  if (passing === 1 || (passing > 1 && service.healthCheck?.anyMember)) {
    version.fault = undefined;
    return;
  }
  const kind = passing === 0 ? "none" : "several";
  const isImmediate = fault?.isImmediate ?? (kind === "none" && served === undefined);
  version.fault = { kind, since: fault?.since ?? now, isImmediate };
}
