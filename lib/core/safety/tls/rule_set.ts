/**
 * Tells whether some DestinationRules encrypt a call. That depends on the caller's namespace, on the
 * rules that select its workload, on the objects that its istiod has, and on the port and subset.
 */
import type { Exported } from "../../../base/model/audience.ts";
import type { Resource } from "../../../base/model/resource.ts";
import { makesCallersEncrypt, type TlsRule } from "../../../base/model/rule_tls.ts";
import { cachedByIdentity } from "../../../base/util/cached_by_identity.ts";
import { canonicalJson } from "../../../base/util/canonical_json.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import {
  appliedAmong,
  type Call,
  distinctCallers,
  type ScopedRule,
} from "../../convert/analysis/applied_rules.ts";
import { coveringHosts } from "../../convert/analysis/visibility_index.ts";
import { decodeObject, NO_SPEC } from "../../snapshot/decode_object.ts";
import {
  allPoliciesAt,
  encrypts,
  type Fields,
  policiesOf,
  type RulePolicies,
  scoped,
} from "../rule_policies.ts";
import { type LabelFilters, type View, viewsOf } from "./views.ts";

export interface Rule extends ScopedRule, RulePolicies {
  /** `namespace/name`. */
  readonly name: string;
  readonly labels: StringMap;
  /** Equal for the rules that select the same workloads, and "" without a `workloadSelector`. */
  readonly selector: string;
  readonly hasTls: boolean;
}

/** The workloads of a namespace that one `selector` selects. With "", those that none selects. */
export interface TlsCaller extends Call {
  readonly selector: string;
  /** The objects that their istiod has. */
  readonly view: View;
}

/** Without `labels`, every istiod has the entry. */
export interface EntryScope extends Exported {
  readonly labels?: StringMap | undefined;
}

export interface CalledPort {
  readonly host: string;
  readonly entry: EntryScope;
  readonly port: number;
}

/** The names of the subsets on which a call has TLS. "" stands for the host itself. */
export type Encryption = ReadonlySet<string>;

/** `spec` is a decoded message, or Istio's JSON. */
export function ruleOf(name: string, spec: TlsRule, labels: StringMap = {}): Rule {
  const { workloadSelector } = spec as Fields;
  const selector = workloadSelector ? canonicalJson(workloadSelector) : "";
  const rule = { ...policiesOf(spec), name, labels, selector, hasTls: makesCallersEncrypt(spec) };
  return scoped(rule, name, spec.host?.toLowerCase() ?? "");
}

/** Returns no rule for a resource that cannot be decoded. */
export const readRule: (resource: Resource) => readonly Rule[] = cachedByIdentity(
  (resource: Resource) => {
    const { spec, labels } = decodeObject("DestinationRule", resource);
    return spec === NO_SPEC ? [] : [ruleOf(resource.name, spec, labels)];
  },
);

export class RuleSet<Own extends Rule = Rule> {
  readonly #byHost: Map<string, Own[]>;

  constructor(rules: Iterable<Own>) {
    this.#byHost = Map.groupBy(rules, ({ host }) => host);
  }

  get all(): Own[] {
    return [...this.#byHost.values()].flat();
  }

  /** Adds a rule, in place of one with its name and host. */
  put(rule: Own): void {
    const others = (this.#byHost.get(rule.host) ?? []).filter(({ name }) => name !== rule.name);
    this.#byHost.set(rule.host, [...others, rule]);
  }

  covering(host: string): Own[] {
    return [...coveringHosts(host)].flatMap((pattern) => this.#byHost.get(pattern) ?? []);
  }

  /** Istio chooses a namespace and host before it reads selectors, so these may all be for others. */
  chosenFor(caller: TlsCaller): Own[] {
    return appliedAmong(
      caller,
      this.covering(caller.host).filter(({ labels }) => caller.view(labels)),
    );
  }

  appliedTo(caller: TlsCaller): Own[] {
    const applied = this.chosenFor(caller)
      .filter(({ selector }) => selector === "" || selector === caller.selector);
    const selective = applied.filter(({ isSelective }) => isSelective);
    return selective.length > 0 ? selective : applied;
  }

  encryptionOf(caller: TlsCaller, port: number): Encryption {
    return new Set(
      this.appliedTo(caller).flatMap((rule) => {
        const names = ["", ...rule.subsets.map(({ name }) => String(name))];
        return allPoliciesAt(rule, port).flatMap((one, at) => encrypts(one) ? names[at]! : []);
      }),
    );
  }

  /** Whether any call of an entry's host and port has TLS. */
  encrypts(target: CalledPort): boolean {
    return this.encryptsMoreThan(new RuleSet([]), target);
  }

  /** Whether these rules encrypt a call of an entry's host and port that `others` do not. */
  encryptsMoreThan(
    others: RuleSet,
    { host, entry, port }: CalledPort,
    filters: LabelFilters = [],
  ): boolean {
    return callersOf(host, entry, [...this.covering(host), ...others.covering(host)], filters)
      .some((one) => exceeds(this.encryptionOf(one, port), others.encryptionOf(one, port)));
  }
}

/** Whether a request has TLS with `one`, and is plaintext with `other`. */
export function exceeds(one: Encryption, other: Encryption): boolean {
  return !other.has("") && !one.isSubsetOf(other);
}

/** Returns one of each group of an entry's callers that these rules can tell apart. */
export function callersOf(
  host: string,
  entry: EntryScope,
  rules: readonly Rule[],
  filters: LabelFilters = [],
): TlsCaller[] {
  const { namespace: service, labels } = entry;
  const views = viewsOf([labels ?? {}, ...rules.map(({ labels }) => labels)], filters)
    .filter((view) => labels === undefined || view(labels));
  const selectors = [...new Set(["", ...rules.map(({ selector }) => selector)])];
  return distinctCallers(entry, rules).flatMap((caller) =>
    selectors.flatMap((selector) =>
      views.map((view) => ({ host, service, caller, selector, view }))
    )
  );
}
