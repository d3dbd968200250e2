/**
 * Builds the view for one kind of client by running a translator over a catalogue. Builds are
 * incremental: only changed services are translated, only shared resources with a changed part are
 * reassembled, and all other resources keep their bytes.
 */
import { sameStrings } from "../base/text.ts";
import type { Addresses } from "../model/service.ts";
import type { Resource } from "../model/resource.ts";
import { runToCompletion } from "../base/run_to_completion.ts";
import { XDS_TYPES, xdsType, type XdsTypeName } from "../model/xds_type.ts";
import { Collection } from "../snapshot/collection.ts";
import { attempt, failureFinding } from "./attempt.ts";
import { ResourceClaims } from "./claims.ts";
import { combined, ofGroup } from "./contributions.ts";
import type { Contribution, Translator, ViewFinding } from "./translator.ts";
import { ResourceGroups } from "./groups.ts";
import type { Catalogue, ServedService, ViewContext } from "./served_service.ts";

/** The immutable xDS resources for one client kind. Shares unchanged data with earlier views. */
export interface XdsView {
  /** Has an entry, possibly empty, for each of the translator's types. */
  readonly collections: ReadonlyMap<XdsTypeName, Collection>;
  /** DNS names that the view depends on, whether or not they have been resolved. */
  readonly lookUps: ReadonlySet<string>;
  /** Findings of services in key order, then those of name conflicts and shared resources. */
  readonly findings: readonly ViewFinding[];
}

/** Builds successive views incrementally. */
export interface ViewBuilder {
  /**
   * Builds the view of a catalogue. Returns the previous object if nothing changed. Yields every
   * few services, so that a large view does not block the event loop. If a build is abandoned, the
   * next one continues from its progress, even for a different catalogue.
   */
  buildSteps(catalogue: Catalogue, addresses: Addresses): Generator<void, XdsView>;
  /** Builds the view without yielding. */
  build(catalogue: Catalogue, addresses: Addresses): XdsView;
}

/** Number of services processed between yields. */
const YIELD_INTERVAL = 20;

/** Creates a view builder that uses the translator. */
export function createViewBuilder<Data>(translator: Translator<Data>): ViewBuilder {
  return new IncrementalViewBuilder(translator);
}

/** A service's contribution and the inputs it was built from. */
interface CachedContribution<Data> {
  readonly served: ServedService;
  readonly contribution: Contribution<Data>;
  /** The addresses of the contribution's `lookUps`, in the same order. */
  readonly addresses: readonly (readonly string[] | undefined)[];
}

/** The fields of a contribution that produce resources. */
type ResourceInputs<Data> = Pick<Contribution<Data>, "resources" | "parts">;

/** The key for resources and parts that do not depend on any service. */
const STATIC_KEY = "";

class IncrementalViewBuilder<Data> implements ViewBuilder {
  readonly #translator: Translator<Data>;
  readonly #contributed = new Map<string, CachedContribution<Data>>();
  readonly #claims = new ResourceClaims();
  readonly #groups: ResourceGroups<Data>;
  /** Keys of services that need DNS lookups. */
  readonly #withLookUps = new Set<string>();
  /** Keys of services that have findings. */
  readonly #withFindings = new Set<string>();
  #static: ResourceInputs<Data> | undefined;
  #context: ViewContext | undefined;
  /** Whether the cached view may be out of date. */
  #changed = false;
  #view: XdsView;

  constructor(translator: Translator<Data>) {
    this.#translator = translator;
    this.#groups = new ResourceGroups(translator);
    this.#view = emptyView(translator.types);
  }

  build(catalogue: Catalogue, addresses: Addresses): XdsView {
    return runToCompletion(this.buildSteps(catalogue, addresses));
  }

  *buildSteps(catalogue: Catalogue, addresses: Addresses): Generator<void, XdsView> {
    const { services, context } = catalogue;
    if (this.#context !== context) this.#resetContext(context);
    for (const key of this.#contributed.keys()) {
      if (!services.has(key)) this.#replace(key, undefined);
    }
    let made = 0;
    for (const served of services.values()) {
      if (this.#isCurrent(served, addresses)) continue;
      this.#replace(served.key, this.#contribute(served, addresses, context));
      if (++made % YIELD_INTERVAL === 0) yield;
    }
    if (this.#changed) this.#view = this.#patched(context);
    this.#changed = false;
    return this.#view;
  }

  #isCurrent(served: ServedService, addresses: Addresses): boolean {
    const had = this.#contributed.get(served.key);
    return had?.served === served &&
      had.contribution.lookUps.every((name, i) =>
        sameStrings(addresses.get(name), had.addresses[i])
      );
  }

  #contribute(
    served: ServedService,
    addresses: Addresses,
    context: ViewContext,
  ): CachedContribution<Data> {
    const contribution = attempt(
      () => {
        const translate = (group: ServedService) =>
          ofGroup(this.#translator.contribute(group, context, addresses), group);
        const { otherGroups } = served;
        return otherGroups ? combined([served, ...otherGroups].map(translate)) : translate(served);
      },
      (message) => ({
        resources: {},
        parts: [],
        lookUps: [],
        findings: [failureFinding(served.key, message)],
      }),
    );
    const known = contribution.lookUps.map((name) => addresses.get(name));
    return { served, contribution, addresses: known };
  }

  #replace(key: string, next: CachedContribution<Data> | undefined): void {
    this.#changed = true;
    const has = next?.contribution;
    this.#exchange(key, this.#contributed.get(key)?.contribution, has);
    if (next === undefined) this.#contributed.delete(key);
    else this.#contributed.set(key, next);
    setMembership(this.#withLookUps, key, has !== undefined && has.lookUps.length > 0);
    setMembership(this.#withFindings, key, has !== undefined && has.findings.length > 0);
  }

  #exchange(
    key: string,
    had: ResourceInputs<Data> | undefined,
    has: ResourceInputs<Data> | undefined,
  ): void {
    for (const [type, resources] of resourcesOf(had)) {
      for (const { name } of resources) this.#claims.remove(type, key, name);
    }
    for (const [type, resources] of resourcesOf(has)) {
      for (const resource of resources) this.#claims.add(type, key, resource);
    }
    this.#groups.replace(key, had?.parts ?? [], has?.parts ?? []);
  }

  /** Switches to a new context and discards all contributions built with the old one. */
  #resetContext(context: ViewContext): void {
    for (const key of [...this.#contributed.keys()]) this.#replace(key, undefined);
    const staticInputs = this.#translator.standing?.(context);
    this.#groups.touchAll(); // shared resources also depend on the context
    this.#exchange(STATIC_KEY, this.#static, staticInputs);
    this.#static = staticInputs;
    this.#context = context;
    this.#changed = true;
  }

  #patched(context: ViewContext): XdsView {
    const own = this.#claims.flush();
    const shared = this.#groups.flush(context);
    const collections = new Map(Array.from(this.#view.collections, ([type, collection]) => {
      const outcomes = [...own.get(type) ?? [], ...shared.get(type) ?? []];
      const changed = outcomes.flatMap(([, resource]) => resource === undefined ? [] : [resource]);
      const gone = outcomes.flatMap(([name, resource]) => resource === undefined ? [name] : []);
      return [type, collection.patch(changed, gone)] as const;
    }));
    return { collections, lookUps: this.#lookUps(), findings: this.#findings() };
  }

  #lookUps(): ReadonlySet<string> {
    const names = new Set<string>();
    for (const key of this.#withLookUps) {
      for (const name of this.#contributed.get(key)!.contribution.lookUps) names.add(name);
    }
    return names;
  }

  #findings(): readonly ViewFinding[] {
    const findings = [...this.#withFindings].sort().flatMap((key) =>
      this.#contributed.get(key)!.contribution.findings
    );
    findings.push(...this.#claims.findings());
    for (const group of this.#groups.values()) {
      findings.push(...group.findings);
    }
    return findings;
  }
}

function resourcesOf<Data>(
  inputs: ResourceInputs<Data> | undefined,
): (readonly [XdsTypeName, readonly Resource[]])[] {
  if (inputs === undefined) return [];
  const { resources } = inputs;
  return XDS_TYPES.flatMap(({ name }) => {
    const of = resources[name];
    return of === undefined ? [] : [[name, of] as const];
  });
}

/** Adds the key to the set or removes it. */
function setMembership(keys: Set<string>, key: string, has: boolean): void {
  if (has) keys.add(key);
  else keys.delete(key);
}

function emptyView(types = XDS_TYPES.map(({ name }) => name) as readonly XdsTypeName[]): XdsView {
  const collections = new Map(types.map((type) => [type, Collection.empty(xdsType(type).typeUrl)]));
  return { collections, lookUps: new Set(), findings: [] };
}
