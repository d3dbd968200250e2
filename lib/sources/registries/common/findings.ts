/** The findings of a registry source. docs/reference/rules.md explains each rule. */
import { duration } from "../../../base/util/display.ts";
import { listFirst, plural, truncate } from "../../../base/util/text.ts";
import { quote } from "../../../core/convert/rules/names.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { EMPTIED } from "../../../base/model/ineffective_edit.ts";
import { INEFFECTIVE_REMEDIES } from "../../../base/model/wire_phrases.ts";
import type { MissingChoice } from "./addresses.ts";
import { portHost } from "./entries.ts";

/** The findings of one rule that are listed. The rest are counted. */
const MAX_LISTED = 20;
const MAX_REASON_LENGTH = 300;

const PLAINTEXT_RULE = "pinnace/registry-plaintext";

/** The findings of one rule, at most one per service. */
export class FindingList {
  readonly #rule: string;
  readonly #hint: string;
  readonly #variant: string | undefined;
  readonly #messages = new Map<string, string>();
  #version = 0;

  constructor(rule: string, hint: string, variant?: string) {
    this.#rule = rule;
    this.#hint = hint;
    this.#variant = variant;
  }

  /** Increases with each change. */
  get version(): number {
    return this.#version;
  }

  get size(): number {
    return this.#messages.size;
  }

  has(id: string): boolean {
    return this.#messages.has(id);
  }

  /** Sets or clears the finding of a service. `message` follows its name. */
  set(id: string, message?: string): void {
    if (this.#messages.get(id) === message) return;
    if (message === undefined) this.#messages.delete(id);
    else this.#messages.set(id, message);
    this.#version++;
  }

  clear(): void {
    if (this.#messages.size > 0) this.#version++;
    this.#messages.clear();
  }

  list(limit: number): Finding[] {
    const messages = this.#messages.entries().take(limit)
      .map(([id, message]) => `service ${quote(id)} ${message}`).toArray();
    const more = this.#messages.size - limit;
    if (more > 0) messages.push(`the same applies to ${plural(more, "more service")}`);
    const variant = this.#variant && { variant: this.#variant };
    return messages.map((message) => ({ ...warning(this.#rule, message, this.#hint), ...variant }));
  }
}

export class RegistryFindings {
  readonly collisions = new FindingList(
    "pinnace/registry-collision",
    "rename one of them, leave one out with `services`, or add variables to `host`",
  );
  readonly instances = new FindingList(
    "pinnace/registry-instance",
    "correct the registration; `port` applies to instances that have none",
  );
  readonly plaintext = new FindingList(PLAINTEXT_RULE, INEFFECTIVE_REMEDIES.emptied);
  /** Takes the place of `plaintext` for a service that has no other endpoint. */
  readonly emptied = new FindingList(PLAINTEXT_RULE, INEFFECTIVE_REMEDIES.emptied, EMPTIED);
  readonly addresses = new FindingList(
    "pinnace/registry-address",
    "if all callers have DNS capture, write `addresses: [auto]` in the registry's entry; otherwise " +
      "write `overrides: { NAME: { addresses: [auto, CIDR] } }` there, with the range of the " +
      "service's instances, or `[]` to take the whole port",
  );
  readonly limits = new FindingList(
    "pinnace/registry-limit",
    "select fewer services, or divide them among several entries of `include`",
  );
  readonly unreadable = new FindingList(
    "pinnace/registry-unreadable",
    "check the registry's log, and the permissions of the credentials",
  );
  readonly ports = new FindingList(
    "pinnace/registry-ports",
    "let clients call that host, and keep it with `overrides: { NAME: { portHosts: true } }` in " +
      "the registry's entry; or register every port on every machine",
  );
  readonly doubts = new FindingList(
    "pinnace/registry-ambiguous",
    "write such keys in the registry's entry, as `overrides: { NAME: { … } }`",
  );

  /** The lists whose findings go with the instances of their service. */
  get ofInstances(): FindingList[] {
    return [
      this.collisions,
      this.instances,
      this.emptied,
      this.plaintext,
      this.addresses,
      this.limits,
      this.ports,
      this.doubts,
    ];
  }

  get #lists(): FindingList[] {
    return [...this.ofInstances, this.unreadable];
  }

  /** Increases with each change. */
  get version(): number {
    return this.#lists.reduce((sum, { version }) => sum + version, 0);
  }

  list(limit = MAX_LISTED): Finding[] {
    return this.#lists.flatMap((list) => list.list(limit));
  }
}

export function describeInstances(problems: readonly string[]): string | undefined {
  if (problems.length === 0) return undefined;
  return `has ${plural(problems.length, "invalid instance")}: ${listFirst(problems.toSorted(), 3)}`;
}

export function describeExposed(places: readonly string[], isEmptied = false): string | undefined {
  if (places.length === 0) return undefined;
  const effect = isEmptied
    ? "is served without any endpoint"
    : `is served without ${plural(places.length, "instance")}`;
  return `${effect}, because proxies would send plaintext to a port for HTTPS: ` +
    listFirst(places.toSorted(), 3);
}

export function describeMissingChoice(
  host: string,
  choice: MissingChoice | undefined,
): string | undefined {
  if (choice === undefined) return undefined;
  const state = choice === "waits"
    ? "is not served as TCP until the file chooses its addresses"
    : "keeps its stored addresses, but a new edge would not serve it until the file chooses them";
  return `${state}, because callers that resolve ${host} through Consul would bypass a virtual IP`;
}

export function describeSeparate(host: string, ports: readonly number[]): string | undefined {
  if (ports.length === 0) return undefined;
  const hosts = listFirst(ports.map((port) => `${portHost(host, port)}:${port}`), 3);
  return `has machines that lack some of its ports, so ambient mode serves only its first port ` +
    `at ${host}, and TCP may fail there with DNS capture; the others are also at ${hosts}`;
}

export function describeUnreadable(reason: string): string {
  return `cannot be read, and keeps its last state: ${truncate(reason, MAX_REASON_LENGTH)}`;
}

export function emptyFinding(hint: string): Finding {
  const message = "the registry lists no instances of the selected services";
  return warning("pinnace/registry-empty", message, hint);
}

export function missingFinding(example: string, grace: number): Finding {
  return warning(
    "pinnace/registry-missing",
    `services such as ${quote(example)} are missing from the registry, and keep their last ` +
      `endpoints for up to ${duration(grace)}`,
    "no action is needed if their instances register again; `grace` sets the time",
  );
}

function warning(rule: string, message: string, hint: string): Finding {
  return { severity: "warning", rule, message, hint };
}
