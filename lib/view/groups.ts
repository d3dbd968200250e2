/**
 * Tracks xDS resources that several services contribute to, such as the RouteConfiguration of a
 * port, and reassembles them when a part changes.
 */
import { isDeepStrictEqual } from "node:util";
import type { XdsTypeName } from "../model/xds_type.ts";
import { attempt, failureFinding } from "./attempt.ts";
import type {
  Assembled,
  OwnedPart,
  Part,
  ResourceUpdate,
  Translator,
  ViewFinding,
} from "./translator.ts";
import type { ViewContext } from "./served_service.ts";

/** One shared resource. */
export interface ResourceGroup<Data> {
  readonly type: XdsTypeName;
  readonly name: string;
  /** The parts that each service contributes, by service key. */
  readonly parts: Map<string, Data[]>;
  findings: readonly ViewFinding[];
}

/** The shared resources of a view. */
export class ResourceGroups<Data> {
  readonly #translator: Translator<Data>;
  readonly #byId = new Map<string, ResourceGroup<Data>>();
  readonly #touched = new Set<ResourceGroup<Data>>();

  constructor(translator: Translator<Data>) {
    this.#translator = translator;
  }

  /** Replaces a service's parts. Does nothing if they are equal. */
  replace(key: string, before: readonly Part<Data>[], after: readonly Part<Data>[]): void {
    if (isDeepStrictEqual(before, after)) return;
    for (const part of before) this.#remove(key, part);
    for (const part of after) this.#add(key, part);
  }

  /** Marks every resource for reassembly. */
  touchAll(): void {
    for (const group of this.#byId.values()) this.#touched.add(group);
  }

  /** Reassembles the resources touched since the last call and returns the results. */
  flush(context: ViewContext): ReadonlyMap<XdsTypeName, readonly ResourceUpdate[]> {
    const outcomes = new Map<XdsTypeName, ResourceUpdate[]>();
    for (const group of this.#touched) {
      const outcome = this.#assemble(group, context);
      const of = outcomes.get(group.type);
      if (of === undefined) outcomes.set(group.type, [outcome]);
      else of.push(outcome);
    }
    this.#touched.clear();
    return outcomes;
  }

  /** Returns all groups, including those that produced no resource. */
  values(): Iterable<ResourceGroup<Data>> {
    return this.#byId.values();
  }

  #add(key: string, { type, name, data }: Part<Data>): void {
    const id = idOf(type, name);
    let group = this.#byId.get(id);
    if (group === undefined) {
      group = { type, name, parts: new Map(), findings: [] };
      this.#byId.set(id, group);
    }
    const own = group.parts.get(key);
    if (own === undefined) group.parts.set(key, [data]);
    else own.push(data);
    this.#touched.add(group);
  }

  #remove(key: string, { type, name }: Part<Data>): void {
    const group = this.#byId.get(idOf(type, name));
    if (group === undefined) return;
    group.parts.delete(key);
    this.#touched.add(group);
  }

  #assemble(group: ResourceGroup<Data>, context: ViewContext): ResourceUpdate {
    const { type, name } = group;
    if (group.parts.size === 0) {
      this.#byId.delete(idOf(type, name));
      return [name, undefined];
    }
    const { resource, findings } = this.#assembleValid(group, sortedParts(group), context);
    group.findings = findings;
    return [name, resource];
  }

  /** Assembles the parts. If that throws, retries without the parts that fail on their own. */
  #assembleValid(
    { type, name }: ResourceGroup<Data>,
    parts: readonly OwnedPart<Data>[],
    context: ViewContext,
  ): Assembled {
    const assemble = (some: readonly OwnedPart<Data>[]) =>
      this.#translator.assemble(type, name, some, context);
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
  return [...parts.keys()].sort().flatMap((key) => parts.get(key)!.map((data) => ({ key, data })));
}

function idOf(type: XdsTypeName, name: string): string {
  return `${type} ${name}`;
}
