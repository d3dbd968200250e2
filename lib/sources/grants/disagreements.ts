/**
 * Some objects for one host are valid singly, but break Envoy or istiod together, such as two
 * entries that spell the host in different case. This file finds such objects of a confined source.
 */
import { matchesAny } from "../../base/util/pattern.ts";
import { keyOf } from "../../base/model/blocks.ts";
import type { Claims } from "./claims.ts";
import type { HostSetting } from "./host_settings.ts";
import type { SourceGrants, Violation } from "./rights.ts";
import type { ClaimsChange } from "./endpoint_changes.ts";

const PROBLEMS: Readonly<Record<HostSetting["topic"], string>> = {
  spelling: "spell it in different case",
  serverNames: "have it in different lists of sniHosts",
  dns: "combine resolution by DNS with another",
  roundRobin: "combine DNS_ROUND_ROBIN with another resolution, or with `distribute`",
};

export class Disagreements {
  readonly #granted: readonly string[];
  /** The hosts with a setting that is not the usual one. Most sources have none. */
  readonly #hosts = new Set<string>();
  /** By topic and host, and then by value, the keys of the objects with that setting. */
  readonly #owners = new Map<string, Map<string, Set<string>>>();
  /** The served objects whose next version gives up a setting. */
  readonly #yielding = new Set<Claims>();
  #isMistaken = false;

  /**
   * The settings of served objects count from the start, so that the new object is the one refused.
   * With `expectsChanges`, a setting that an edit gives up does not count, so that several objects
   * can change together.
   */
  constructor(changes: readonly ClaimsChange[], grants: SourceGrants, expectsChanges: boolean) {
    this.#granted = grants.fields ?? [];
    if (!grants.confined) return;
    for (const { served, wanted } of changes) {
      if (served) this.#noteHosts(served);
      if (wanted && wanted !== served) this.#noteHosts(wanted);
    }
    if (this.#hosts.size === 0) return;
    for (const { served, wanted } of changes) {
      if (served === undefined || wanted === undefined) continue;
      const before = this.#settingsOf(served);
      const kept = served === wanted || !expectsChanges
        ? before
        : common(before, wanted.hostSettings);
      this.#add(served, kept);
      if (kept.length < before.length) this.#yielding.add(served);
    }
  }

  /** Whether an object has kept a setting that it was expected to give up. */
  get isMistaken(): boolean {
    return this.#isMistaken;
  }

  /** Records the version of an object that will be served. */
  count(claims: Claims): void {
    this.#isMistaken ||= this.#yielding.has(claims);
    this.#add(claims, this.#settingsOf(claims));
  }

  violations(claims: Claims): Violation[] {
    return this.#settingsOf(claims)
      .filter((one) =>
        this.#isDisputed(one, keyOf(claims)) && !matchesAny(this.#granted, one.field)
      )
      .map(({ topic, host, value, field }) => ({
        reason: `it would break other proxies: it and another object for ${host} ${
          PROBLEMS[topic]
        }`,
        grant: ["fields", field],
        remedy: "make the two objects agree, or remove one of them",
        variant: `${topic} ${host} ${value}`,
      }));
  }

  #isDisputed(setting: HostSetting, key: string): boolean {
    for (const [value, owners] of this.#owners.get(subjectOf(setting)) ?? []) {
      if (value !== setting.value && (owners.size > 1 || !owners.has(key))) return true;
    }
    return false;
  }

  #noteHosts({ hostSettings }: Claims): void {
    for (const { host, value } of hostSettings) if (value !== "") this.#hosts.add(host);
  }

  #settingsOf({ hostSettings }: Claims): readonly HostSetting[] {
    return this.#hosts.size === 0 ? [] : hostSettings.filter(({ host }) => this.#hosts.has(host));
  }

  #add(claims: Claims, settings: readonly HostSetting[]): void {
    for (const setting of settings) {
      const byValue = this.#owners.get(subjectOf(setting)) ?? new Map<string, Set<string>>();
      const owners = byValue.get(setting.value) ?? new Set<string>();
      byValue.set(setting.value, owners.add(keyOf(claims)));
      this.#owners.set(subjectOf(setting), byValue);
    }
  }
}

function subjectOf({ topic, host }: HostSetting): string {
  return `${topic} ${host}`;
}

function common(some: readonly HostSetting[], others: readonly HostSetting[]): HostSetting[] {
  const textOf = (one: HostSetting) => `${subjectOf(one)} ${one.value}`;
  const texts = new Set(others.map(textOf));
  return some.filter((one) => texts.has(textOf(one)));
}
