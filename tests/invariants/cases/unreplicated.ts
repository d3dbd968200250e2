/**
 * Small cases that have failed where a single receiver writes to a cluster.
 *
 * @module
 */
import { type Cases, on, UNREPLICATED } from "./setups.ts";

const SEPARATE = [UNREPLICATED];
const MERGING = [{ ...UNREPLICATED, merges: true }];
const POLICY = { name: "tills", action: "ALLOW", callers: ["tills"] } as const;

export const UNREPLICATED_CASES: Cases = {
  "the cluster refuses a policy of which a second site has a copy": on(SEPARATE, [
    { do: "refuse", kind: "AuthorizationPolicy" },
    { do: "secure", site: "b", policies: [POLICY] },
    { do: "secure", site: "a", policies: [POLICY] },
  ]),
  "the cluster refuses the entry and the rules that a member has under other names": on(MERGING, [
    { do: "edit", site: "a", name: "pos-a" },
    { do: "refuse", kind: "DestinationRule" },
    { do: "edit", site: "a", split: "all" },
    { do: "edit", site: "b", name: "pos-b", split: "all" },
    { do: "refuse", kind: "ServiceEntry" },
    { do: "edit", site: "b", endpoints: { b2: "v1" } },
  ]),
  "the grants refuse one new endpoint, and the cluster the other": on(SEPARATE, [
    { do: "edit", site: "a" },
    { do: "edit", site: "a", endpoints: { z3: "v1", "x5:9001": "v1" } },
  ]),
  "an owner leaves, and the cluster denies the endpoint of its heir": on(MERGING, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", endpoints: { z1: "v3" } },
    { do: "remove", site: "a" },
  ]),
  "a service with TLS passes to a site that has it under the same name": on(SEPARATE, [
    { do: "edit", site: "a", hasTls: true },
    { do: "edit", site: "b", hasTls: true, split: "all" },
    { do: "remove", site: "a" },
  ]),
  "a service in plaintext passes to a site whose TLS rule the cluster refuses": on(SEPARATE, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", name: "till", hasTls: true },
    { do: "refuse", kind: "DestinationRule" },
    { do: "remove", site: "a" },
  ]),
  "the guard holds the removal of the rules of a site whose entry equals the owner's": on(
    SEPARATE,
    [
      { do: "grow", site: "a" },
      { do: "edit", site: "b", rulesName: "rules-1", hasTls: true },
      { do: "shrink", site: "a" },
      { do: "edit", site: "a", endpoints: { a1: "v1", a2: "v2" }, split: "all" },
      { do: "edit", site: "b", endpoints: { a1: "v1", a2: "v2" } },
      { do: "edit", site: "a", split: "none" },
    ],
  ),
  "a service in plaintext passes to a site that has it with TLS": on(SEPARATE, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", hasTls: true },
    { do: "remove", site: "a" },
  ]),
};
