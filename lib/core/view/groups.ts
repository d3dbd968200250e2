/**
 * Tracks xDS resources that several services contribute to, such as the RouteConfiguration of a
 * port, and reassembles them when a part changes.
 */
import type { Resource } from "../../base/model/resource.ts";
import type { XdsTypeName } from "../../base/model/xds_type.ts";
import { attempt, failureFinding } from "./attempt.ts";
import type {
  Assembled,
  OwnedPart,
  Part,
  ResourceUpdates,
  Translator,
  ViewFinding,
} from "./translator.ts";
import type { ViewContext } from "./served_service.ts";

/** One shared resource. */
interface ResourceGroup<Data> {
  readonly name: string;
  /** The order of creation, which is also that of the findings. */
  readonly number: number;
  /** The parts that each service contributes, by service key. */
  readonly parts: Map<string, Data[]>;
}

/** Number of resources assembled between yields. */
const YIELD_INTERVAL = 200;

/** The shared resources of one type. */
export class ResourceGroups<Data> {
  readonly #translator: Translator<Data>;
  readonly #type: XdsTypeName;
  readonly #byName = new Map<string, ResourceGroup<Data>>();
  readonly #touched = new Set<ResourceGroup<Data>>();
  readonly #findings = new Map<ResourceGroup<Data>, readonly ViewFinding[]>();
  /** The results that have not been returned yet. Undefined stands for a removal. */
  readonly #assembled = new Map<string, Resource | undefined>();
  #created = 0;

  constructor(translator: Translator<Data>, type: XdsTypeName) {
    this.#translator = translator;
    this.#type = type;
  }

  add(key: string, { name, data }: Part<Data>): void {
    let group = this.#byName.get(name);
    if (group === undefined) {
      this.#byName.set(name, group = { name, number: this.#created++, parts: new Map() });
    }
    const own = group.parts.get(key);
    if (own === undefined) group.parts.set(key, [data]);
    else own.push(data);
    this.#touched.add(group);
  }

  /** Removes all parts that the service has in this part's resource. */
  remove(key: string, { name }: Part<Data>): void {
    const group = this.#byName.get(name);
    if (group?.parts.delete(key)) this.#touched.add(group);
  }

  /** Marks every resource for reassembly. */
  touchAll(): void {
    for (const group of this.#byName.values()) this.#touched.add(group);
  }

  /**
   * Reassembles the touched resources. May be abandoned at any yield without losing progress.
   */
  *assembleSteps(context: ViewContext): Generator<void, void> {
    let count = 0;
    for (const group of this.#touched) {
      const { resource, findings } = group.parts.size === 0
        ? { resource: undefined, findings: [] }
        : yield* this.#assemble(group, context);
      if (group.parts.size === 0) this.#byName.delete(group.name);
      if (findings.length > 0) this.#findings.set(group, findings);
      else this.#findings.delete(group);
      this.#assembled.set(group.name, resource);
      this.#touched.delete(group);
      if (++count % YIELD_INTERVAL === 0) yield;
    }
  }

  /** Adds the resources assembled since the last call to `updates`. */
  flush(updates: ResourceUpdates): void {
    for (const [name, resource] of this.#assembled) {
      if (resource === undefined) updates.removed.push(name);
      else updates.changed.push(resource);
    }
    this.#assembled.clear();
  }

  findings(): ViewFinding[] {
    return [...this.#findings].sort(([a], [b]) => a.number - b.number).flatMap(([, all]) => all);
  }

  *#assemble(group: ResourceGroup<Data>, context: ViewContext): Generator<void, Assembled> {
    const parts = sortedParts(group);
    try {
      const steps = this.#translator.assembleSteps?.(this.#type, group.name, parts, context);
      if (steps !== undefined) return yield* steps;
    } catch {
      // The next attempt finds the parts that fail.
    }
    return this.#assembleValid(group, parts, context);
  }

  /** Assembles the parts. If that throws, retries without the parts that fail on their own. */
  #assembleValid(
    { name }: ResourceGroup<Data>,
    parts: readonly OwnedPart<Data>[],
    context: ViewContext,
  ): Assembled {
    const assemble = (some: readonly OwnedPart<Data>[]) =>
      this.#translator.assemble(this.#type, name, some, context);
    const failures: ViewFinding[] = [];
    return attempt(() => assemble(parts), () => {
      const good = validParts(parts, assemble, failures);
      const rest = good.length === 0
        ? { findings: [] }
        : attempt(() => assemble(good), (reason) => ({ findings: [failureFinding(name, reason)] }));
      return { ...rest, findings: [...rest.findings, ...failures] };
    });
  }
}

/** Returns the parts that can be assembled. Bisects to find a few bad ones among thousands. */
function validParts<Data>(
  parts: readonly OwnedPart<Data>[],
  assemble: (parts: readonly OwnedPart<Data>[]) => unknown,
  failures: ViewFinding[],
): readonly OwnedPart<Data>[] {
  return attempt(() => {
    assemble(parts);
    return parts;
  }, (reason) => {
    const [only, second] = parts;
    if (only === undefined) return [];
    if (second === undefined) {
      failures.push(failureFinding(only.key, reason));
      return [];
    }
    const middle = Math.ceil(parts.length / 2);
    const halves = [parts.slice(0, middle), parts.slice(middle)];
    return halves.flatMap((half) => validParts(half, assemble, failures));
  });
}

function sortedParts<Data>({ parts }: ResourceGroup<Data>): OwnedPart<Data>[] {
  const sorted: OwnedPart<Data>[] = [];
  for (const key of parts.size === 1 ? parts.keys() : [...parts.keys()].sort()) {
    for (const data of parts.get(key)!) sorted.push({ key, data });
  }
  return sorted;
}
