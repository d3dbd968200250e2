/**
 * Situations in which a command or page has once been wrong. Each key ends a test's name.
 *
 * @module
 */
import type { Case } from "./events.ts";

export const CASES: Readonly<Record<string, Case>> = {
  "the last backend of a version is drained": {
    route: "replica",
    events: [{ do: "edit", site: "ams", blue: 50, drained: ["g1"] }],
  },
  "a file loses its last service and its final newline": {
    route: "single",
    events: [{ do: "edit", site: "ams", flaw: "cut" }],
  },
  "nothing includes a new file": {
    route: "unreplicated",
    events: [{ do: "edit", site: "ams", flaw: "unlisted" }],
  },
  "a gateway's route leads to a subset of the pods at a share of 0": {
    route: "edge",
    events: [
      { do: "edit", site: "ams", toCluster: 0 },
      { do: "deploy", site: "ams", gateway: "subset" },
    ],
  },
  "only the first machine of a site is edited, and then stops": {
    route: "single",
    hasSecond: true,
    events: [
      { do: "edit", site: "ams", missesSecond: true, blue: 90 },
      { do: "stop", site: "ams" },
    ],
  },
  "a member of a shared host is withdrawn": {
    route: "unreplicated",
    withdraws: true,
    events: [
      { do: "edit", site: "ams", service: "pos" },
      { do: "edit", site: "fra", service: "pos" },
      { do: "stop", site: "fra" },
    ],
  },
  "the backends of a member die": {
    route: "replica",
    events: [
      { do: "edit", site: "ams", service: "pos", isChecked: true },
      { do: "edit", site: "fra", service: "pos", isChecked: true },
      { do: "crash", site: "fra" },
    ],
  },
  "the machines stand in for pods at a single receiver": {
    route: "unreplicated",
    events: [{ do: "edit", site: "ams", toCluster: 20 }],
  },
  "the other members outvote one that is switched off": {
    route: "replica",
    events: [
      { do: "edit", site: "ams", service: "pos" },
      { do: "edit", site: "fra", service: "pos" },
      { do: "edit", site: "lis", service: "pos" },
      { do: "stop", site: "lis" },
      { do: "edit", site: "ams", service: "pos", port: 81 },
      { do: "edit", site: "fra", service: "pos", port: 81 },
    ],
  },
  "a Service has the host of a site that is switched off": {
    route: "replica",
    events: [
      { do: "deploy", site: "ams", pods: "unready" },
      { do: "stop", site: "ams" },
      { do: "deploy", site: "ams", pods: "ready" },
      { do: "stop", site: "fra" },
      { do: "deploy", site: "fra", pods: "ready" },
      { do: "deploy", site: "fra", pods: "absent" },
    ],
  },
  "a site is switched off, and another one changes": {
    route: "replica",
    events: [{ do: "stop", site: "fra" }, { do: "edit", site: "ams", port: 81 }],
  },
};
