/** Helpers that build and inspect unions in tests. */
import { formatFinding } from "../../../lib/base/model/finding.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import type { MergeMode } from "../../../lib/base/model/settings.ts";
import { Union } from "../../../lib/sources/merge/union.ts";
import type { Partially, ServiceEntry } from "../../../lib/base/wire/messages.ts";
import { decoded, entries, entry } from "./entries.ts";

/** Lists the served resources as `name owner`. */
export function owners(union: Union, kind = "ServiceEntry"): string[] {
  return Array.from(
    union.collections.get(kind)!,
    ({ name }) => `${name} ${union.owner(kind, name)}`,
  );
}

/** Returns the formatted findings. */
export function formattedFindings(union: Union): string[] {
  return union.findings().map(formatFinding);
}

/** Creates a union of these sources, in this order. */
export function createUnion(
  parts: Readonly<Record<string, readonly Resource[]>>,
  merge: MergeMode = "refuse",
): Union {
  const union = new Union({ merge });
  for (const [name, resources] of Object.entries(parts)) union.set(name, entries(...resources));
  return union;
}

/** Returns a spec with a single endpoint at this address. */
export function at(address: string): Pick<Partially<ServiceEntry>, "endpoints"> {
  return { endpoints: [{ address }] };
}

/** Creates a ServiceEntry for host `h` with an endpoint at each address. `spec` overrides both. */
export function shared(
  name: string,
  addresses: readonly string[],
  spec: Partially<ServiceEntry> = {},
): Resource {
  return entry(name, {
    hosts: ["h"],
    endpoints: addresses.map((address) => ({ address })),
    ...spec,
  });
}

/** Lists the served entries as `name owner: address@source …`. */
export function served(union: Union): string[] {
  return Array.from(union.collections.get("ServiceEntry")!, (resource) => {
    const ends = decoded(resource).endpoints.map(({ address, labels }) =>
      "pinnace-source" in labels ? `${address}@${labels["pinnace-source"]}` : address
    );
    return `${resource.name} ${union.owner("ServiceEntry", resource.name)}: ${ends.join(" ")}`;
  });
}
