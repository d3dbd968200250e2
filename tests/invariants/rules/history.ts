/**
 * Rule 5: once all sites are connected, their files valid and free of conflicts, and nothing is held,
 * a fresh deployment would serve the same.
 *
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { type Rest, sentBy, servicesOf, type Violation } from "../moment.ts";
import { idOf, objectsOf } from "../objects.ts";
import { definitionsOf, describeHost, type Host, hostsOf, type Served } from "../served.ts";
import { problemsOf } from "../validity.ts";

const OTHER_HOST = "history: host differs";
const OTHER_OBJECTS = "history: other objects differ";

/** The checks that need a fresh deployment. */
export const DIFFERENCES: readonly string[] = [OTHER_HOST, OTHER_OBJECTS];

/** Whether rule 5 applies. */
export function isSettled({ setup, state, isHeld }: Rest): boolean {
  return !isHeld && state.refusing === undefined &&
    [...state.sites.values()].every(({ isConnected }) => isConnected) &&
    problemsOf(setup, state).next().done === true;
}

/** A fresh deployment blocks nothing. With rule 3, this shows that the files are served as they are. */
export function* checkUnblocked(rest: Rest): Generator<Violation, void> {
  if (!isSettled(rest)) return;
  for (const [site, blocks] of rest.blocks) {
    for (const { kind, name, waitsFor } of blocks) {
      const known = [...objectsOf(site, sentBy(rest.state, site)!), ...rest.served.objects];
      // Nothing shows a member's removed entry, so it counts for the host of what it waits for.
      const object = known.find((one) => one.kind === kind && one.name === name) ??
        known.find((one) => `${one.kind} ${one.name}` === waitsFor);
      const [host = ""] = object === undefined ? [] : hostsOf(object);
      yield { check: "history: a block remains", host, subject: `${kind} ${name} of ${site}` };
    }
  }
}

export function* compareWithFresh(
  { served, state }: Rest,
  fresh: Served,
): Generator<Violation, void> {
  for (const host of new Set([...served.hosts, ...fresh.hosts].map(({ name }) => name))) {
    if (isDeepStrictEqual(contentOf(served.host(host)), contentOf(fresh.host(host)))) continue;
    const subject = `a fresh deployment has ${describeHost(fresh.host(host))}`;
    yield { check: OTHER_HOST, host, subject };
  }
  if (!isDeepStrictEqual(otherContentOf(served), otherContentOf(fresh))) {
    yield { check: OTHER_OBJECTS, host: "", subject: "" };
  }
  for (const { name, owner, spec } of [served, fresh].flatMap(unselectedOf)) {
    // While a change waits for other sites, such a WorkloadEntry is its site's vote.
    const id = idOf(spec.address, spec.ports?.http);
    const [host = ""] = servicesOf(state, owner).find((one) => id in one.endpoints)?.hosts ?? [];
    yield { check: OTHER_OBJECTS, host, subject: `nothing selects ${name}` };
  }
}

/** Leaves out what follows from the owner: names, and whether endpoints are inline or selected. */
function contentOf(host: Host): unknown {
  const entries = host.entries.map(({ spec: { endpoints: _, workloadSelector: __, ...rest } }) =>
    rest
  );
  const endpoints = host.endpoints.map(({ id, labels: { version = "" }, locality }) =>
    `${id} ${definitionsOf(host, version).length > 0 ? version : ""} ${locality}`
  );
  const rules = [...host.rules, ...host.routes].map(({ spec }) => spec);
  return { entries, endpoints: endpoints.sort(), rules };
}

function unselectedOf({ objects }: Served): Served["objects"] {
  const selectors = objects.map(({ spec }) => spec.workloadSelector?.labels["pinnace-entry"]);
  return objects.filter(({ kind, spec }) =>
    kind === "WorkloadEntry" && !selectors.includes(spec.labels["pinnace-entry"])
  );
}

/** Returns the policies, and the entries that fill files. */
function otherContentOf({ objects, policies }: Served): unknown {
  const fillers = objects.filter((one) => hostsOf(one)[0]?.endsWith(".own"));
  return new Map([...policies, ...fillers].map(({ name, spec }) => [name, spec]));
}
