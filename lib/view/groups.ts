/**
 * Tracks xDS resources that several services contribute to, such as the RouteConfiguration of a
 * port, and reassembles them when a part changes.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import type { XdsTypeName } from "../model/xds_type.ts";
import { attempt, failed } from "./attempt.ts";
import type { Assembled, Outcome, OwnedPart, Part, Translator, ViewFinding } from "./translator.ts";
import type { ViewContext } from "./served_service.ts";

/** One shared resource. */
export interface Group<Data> {
  readonly type: XdsTypeName;
  readonly name: string;
  /** The parts that each service contributes, by service key. */
  readonly parts: Map<string, Data[]>;
  findings: readonly ViewFinding[];
}

/** The shared resources of a view. */
export class Groups<Data> {
  readonly #recipe: Translator<Data>;
  readonly #byId = new Map<string, Group<Data>>();
  readonly #touched = new Set<Group<Data>>();

  constructor(recipe: Translator<Data>) {
    this.#recipe = recipe;
  }

  /** Replaces a service's parts. Does nothing if they are equal. */
  replace(key: string, had: readonly Part<Data>[], has: readonly Part<Data>[]): void {
    if (isDeepStrictEqual(had, has)) return;
    for (const part of had) this.#remove(key, part);
    for (const part of has) this.#add(key, part);
  }

  /** Marks every resource for reassembly. */
  touchAll(): void {
    for (const group of this.#byId.values()) this.#touched.add(group);
  }

  /** Reassembles the resources touched since the last call and returns the results. */
  settle(context: ViewContext): ReadonlyMap<XdsTypeName, readonly Outcome[]> {
    const outcomes = new Map<XdsTypeName, Outcome[]>();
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
  values(): Iterable<Group<Data>> {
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

  #assemble(group: Group<Data>, context: ViewContext): Outcome {
    const { type, name } = group;
    if (group.parts.size === 0) {
      this.#byId.delete(idOf(type, name));
      return [name, undefined];
    }
    const { resource, findings } = this.#assembled(group, inOrder(group), context);
    group.findings = findings;
    return [name, resource];
  }

  /** Assembles the parts. If that throws, retries without the parts that fail on their own. */
  #assembled(
    { type, name }: Group<Data>,
    parts: readonly OwnedPart<Data>[],
    context: ViewContext,
  ): Assembled {
    const assemble = (some: readonly OwnedPart<Data>[]) =>
      this.#recipe.assemble(type, name, some, context);
    const told: ViewFinding[] = [];
    return attempt(() => assemble(parts), () => {
      const good = withoutBad(parts, assemble, told);
      const rest = good.length === 0
        ? { findings: [] }
        : attempt(() => assemble(good), (why) => ({ findings: [failed(name, why)] }));
      return { ...rest, findings: [...rest.findings, ...told] };
    });
  }
}

/**
 * Returns the parts that can be assembled. Bisects, to find a few bad parts among thousands
 * quickly.
 */
function withoutBad<Data>(
  parts: readonly OwnedPart<Data>[],
  assemble: (parts: readonly OwnedPart<Data>[]) => unknown,
  told: ViewFinding[],
): readonly OwnedPart<Data>[] {
  return attempt(() => {
    assemble(parts);
    return parts;
  }, (why) => {
    const [only, second] = parts;
    if (only === undefined) return [];
    if (second === undefined) {
      told.push(failed(only.key, why));
      return [];
    }
    const middle = Math.ceil(parts.length / 2);
    const halves = [parts.slice(0, middle), parts.slice(middle)];
    return halves.flatMap((half) => withoutBad(half, assemble, told));
  });
}

function inOrder<Data>({ parts }: Group<Data>): OwnedPart<Data>[] {
  return [...parts.keys()].sort().flatMap((key) => parts.get(key)!.map((data) => ({ key, data })));
}

function idOf(type: XdsTypeName, name: string): string {
  return `${type} ${name}`;
}
