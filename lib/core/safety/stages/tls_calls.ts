/** Lists the calls that a version of some ServiceEntries lets proxies make. */
import { audienceOf } from "../../../base/model/audience.ts";
import { backendsOf } from "../tls/backends.ts";
import type { RuleSet } from "../tls/rule_set.ts";
import { type LabelFilters, viewKeyOf } from "../tls/views.ts";
import { type CalledEntry, calledEntryOf } from "../tls/wrong_calls.ts";
import { decodeAll } from "./edit.ts";
import { RULE, type StagedObject } from "./objects.ts";

/** A call of the port `number`. Each of its texts tells more calls apart than the one before. */
export interface EntryCall {
  readonly number: number;
  /** The callers, the host, and the port with its target. */
  readonly port: string;
  /** Also has the backend's port. */
  readonly dialled: string;
  /** Also has the backend's address. */
  readonly backend: string;
}

/** Chooses the calls that `by` encrypts, and `notBy` does not. */
export interface Encrypted {
  readonly by: RuleSet;
  readonly notBy: RuleSet;
}

/** An entry with a selector gets all WorkloadEntries among the objects. */
export function entriesIn(objects: readonly StagedObject[]): CalledEntry[] {
  const { entries = [], workloads = [] } = decodeAll(objects.filter(({ kind }) => kind !== RULE)) ??
    {};
  return entries.map(({ resource, spec, labels }) => {
    const endpoints = spec.workloadSelector ? workloads.map((one) => one.spec) : spec.endpoints;
    return calledEntryOf(resource.name, { ...spec, endpoints }, labels);
  });
}

export function callsOf(
  objects: readonly StagedObject[],
  filters: LabelFilters,
  only?: Encrypted,
): EntryCall[] {
  return entriesIn(objects).flatMap((entry) => {
    const callers = `${entry.namespace} ${audienceOf(entry)} ${viewKeyOf(entry.labels!, filters)}`;
    const numbers = entry.spec.ports!.map(({ number = 0 }) => number);
    return entry.hosts.flatMap((host) =>
      numbers
        .filter((port) =>
          only?.by.encryptsMoreThan(only.notBy, { host, entry, port }, filters) ?? true
        )
        .flatMap((number) => {
          const backends = backendsOf(entry.spec, number);
          const port = `${callers} ${host} ${backends[0]!.id}`;
          return backends.map(({ dialled, id }) => (
            { number, port, dialled: `${port} ${dialled}`, backend: `${port} ${id}` }
          ));
        })
    );
  });
}

/** Returns those of `calls` that `objects` lack, as far as `detail` tells them apart. */
export function callsBeyond(
  calls: readonly EntryCall[],
  objects: readonly StagedObject[],
  detail: "port" | "dialled" | "backend",
  filters: LabelFilters,
): EntryCall[] {
  if (calls.length === 0) return [];
  const known = new Set(callsOf(objects, filters).map((call) => call[detail]));
  return calls.filter((call) => !known.has(call[detail]));
}
