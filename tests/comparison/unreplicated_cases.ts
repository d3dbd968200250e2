/**
 * Fixed cases for a single receiver that writes to a cluster.
 *
 * @module
 */
import type { FixedCase } from "./cases.ts";

export const UNREPLICATED_CASES: Readonly<Record<string, FixedCase>> = {
  "without replicas, a host and the name of its entry pass to two different sites": {
    mode: "separate",
    isUnreplicated: true,
    events: [
      { do: "join", site: "b" },
      { do: "join", site: "a", namespace: "second" },
      { do: "join", site: "c" },
      { do: "disconnect", site: "a" },
      { do: "forget", site: "b" },
      { do: "join", site: "b", host: "new" },
      { do: "leave", site: "c", refusing: "ServiceEntry" },
    ],
    expected: { owners: ["a"], endpoints: ["a1"] },
  },
  "without replicas, a refused rename frees a name that another site wants": {
    mode: "merge",
    isUnreplicated: true,
    events: [
      { do: "join", site: "a" },
      { do: "join", site: "c", host: "new" },
      { do: "rename", site: "a", name: "till", refusing: "ServiceEntry" },
    ],
    expected: { owners: ["a"], endpoints: ["a1"] },
  },
  "without replicas, a host keeps its rule while that of its heir is refused": {
    mode: "merge",
    isUnreplicated: true,
    events: [
      { do: "join", site: "a", name: "pos-a", rule: 1 },
      { do: "join", site: "b", rule: 1 },
      { do: "leave", site: "a", refusing: "DestinationRule" },
    ],
    expected: { owners: ["b"], rules: [1] },
  },
  "without replicas, a restart does not restore a withdrawn site": {
    mode: "withdraw",
    isUnreplicated: true,
    events: [
      { do: "join", site: "b" },
      { do: "join", site: "c" },
      { do: "disconnect", site: "c" },
      { do: "restart" },
    ],
    expected: { endpoints: ["b1"] },
  },
};
