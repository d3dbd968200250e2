/**
 * A file that the deployment of the upgrade also edits, while the edge is stopped. Its services use
 * the backends of the guide's.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import type { Istiod } from "../lib/istiod.ts";
import type { Caller } from "../providers/caller.ts";
import { fileOf, hostOf } from "../providers/mesh.ts";
import { answeredBy, eventually } from "../providers/scenario.ts";
import type { Target } from "./guide_files.ts";

const [FIRST, SECOND] = ["192.0.2.10", "192.0.2.11"];

const LISTED_ADDRESS = "192.0.2.200";

/** The flags of `invite` that this file needs. */
export const GRANTS = `--host ${hostOf("moving")} --address-range ${LISTED_ADDRESS}/32`;

function web(name: string, endpoint: string | object, more: object = {}) {
  return { name, ports: ["80:8080/HTTP"], endpoints: [endpoint], ...more };
}

/** The upgrade renames its DestinationRule. */
function moving(endpoint: string) {
  const trafficPolicy = { connectionPool: { tcp: { maxConnections: 100 } } };
  return web("moving", endpoint, { toCluster: 0, trafficPolicy });
}

function released(address: string, version: string) {
  return web("released", { address, labels: { version } }, { split: { [version]: 100 } });
}

/** The upgrade gives its entry an annotation. */
const LISTED = {
  name: "listed",
  ports: ["5432/TCP"],
  addresses: [LISTED_ADDRESS],
  endpoints: ["192.0.2.20"],
};

export const BEFORE_EDIT = fileOf([
  web("replaced", FIRST),
  moving(FIRST),
  released(FIRST, "blue"),
  LISTED,
  web("removed", FIRST),
]);

export const AFTER_EDIT = fileOf([
  web("replaced", SECOND),
  moving(SECOND),
  released(SECOND, "green"),
  LISTED,
  web("added", SECOND),
]);

const EDITED = ["replaced", "moving", "released"];

/** The services that are in both versions. */
export const KEPT_TARGETS: readonly Target[] = [
  ...EDITED.map((name) => ({ host: hostOf(name), port: 80, isStream: false })),
  { host: hostOf(LISTED.name), port: 5432, isStream: true },
];

export async function assertEditArrived(caller: Caller, istiod: Istiod): Promise<void> {
  await Promise.all([...EDITED, "added"].map((name) => answeredBy(caller, hostOf(name), SECOND)));
  await eventually("the former objects are gone", async () => {
    const names = (await istiod.allObjects()).map(({ kind, metadata }) =>
      `${kind} ${metadata.name}`
    );
    assertEquals(names.filter((one) => /^DestinationRule moving|removed/.test(one)).sort(), [
      "DestinationRule moving-host-1",
      "DestinationRule moving-pinnace-machines",
    ]);
  });
}
