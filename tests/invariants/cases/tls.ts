/**
 * Small cases in which istiod must not see an entry without its TLS rule.
 *
 * @module
 */
import type { Event } from "../events.ts";
import {
  type Cases,
  confined,
  EDGE,
  MERGING,
  on,
  RECEIVERS,
  REPLICA,
  SEPARATE,
  UNREPLICATED,
} from "./setups.ts";

const ALL = [EDGE, ...SEPARATE, ...confined(RECEIVERS)];
const WITH_TLS: Event = { do: "edit", site: "a", hasTls: true };

export const TLS_CASES: Cases = {
  "a service with TLS comes, replaces its host, is renamed with a new port, and goes": on(ALL, [
    WITH_TLS,
    { do: "edit", site: "a", hosts: ["cam"] },
    { do: "edit", site: "a", name: "till", port: 8080 },
    { do: "remove", site: "a" },
  ]),
  "the process restarts in each pause of a service with TLS": on(
    [EDGE, ...SEPARATE],
    [
      { do: "edit", site: "a", service: 2 },
      { ...WITH_TLS, wait: 800 },
      { do: "restart" },
      { do: "edit", site: "a", port: 8080, wait: 2800 },
      { do: "restart" },
    ],
  ),
  "a site with TLS takes over a host whose owner had none": on(SEPARATE, [
    { do: "edit", site: "a" },
    { do: "edit", site: "b", hasTls: true },
    { do: "remove", site: "a" },
  ]),
  "the cluster accepts an entry just after its TLS rule": on(
    [EDGE, ...SEPARATE],
    [{ do: "refuse", kind: "ServiceEntry" }, { ...WITH_TLS, wait: 300 }, { do: "accept" }],
  ),
  "the retry of a second service's entry would follow its TLS rule within the pause": on(
    [EDGE, REPLICA],
    [
      WITH_TLS,
      { do: "refuse", kind: "ServiceEntry" },
      { ...WITH_TLS, service: 2, wait: 300 },
      { do: "accept" },
    ],
  ),
  "a site with TLS loses the grant for its host": on(confined(RECEIVERS), [
    WITH_TLS,
    { do: "grant", hosts: [] },
  ]),
  "a third site has the names of the entry and rule of a host's heir": on(
    [...MERGING, { ...UNREPLICATED, merges: true }],
    [
      { do: "edit", site: "b", hosts: ["till"], hasTls: true },
      { do: "edit", site: "c", service: 2, hosts: ["pos"], hasTls: true },
      WITH_TLS,
      { do: "remove", site: "c", service: 2 },
      { do: "restart" },
      { do: "edit", site: "a", port: 8080 },
      { do: "remove", site: "b" },
    ],
  ),
  "the members of a shared host agree to its owner's new name and port": on(MERGING, [
    WITH_TLS,
    { do: "edit", site: "b" },
    { do: "edit", site: "a", port: 8080, name: "till" },
    { do: "edit", site: "b", port: 8080 },
  ]),
  "another site takes the host of one that has disconnected in a pause": on(RECEIVERS, [
    { ...WITH_TLS, wait: 0 },
    { do: "disconnect", site: "a" },
    { do: "edit", site: "b", split: "all", rulesName: "rules-1" },
  ]),
  "a service with TLS leaves its host for a shared one": on(MERGING, [
    { do: "edit", site: "b", service: 2, hasTls: true },
    WITH_TLS,
    { do: "edit", site: "a", hosts: ["till"] },
  ]),
  "a service with TLS joins a shared host, and another takes its host with a new port": on(
    MERGING,
    [
      { do: "edit", site: "b", service: 2, hasTls: true },
      WITH_TLS,
      { do: "disconnect", site: "a" },
      { do: "edit", site: "a", hosts: ["till"], wait: 0 },
      { do: "edit", site: "a", service: 3, hosts: ["pos"], port: 8080, hasTls: true, wait: 0 },
      { do: "connect", site: "a" },
    ],
  ),
  "another site has a rule with TLS for another port, and no entry": on(SEPARATE, [
    WITH_TLS,
    { do: "edit", site: "a", endpoints: { x2: "v3" } },
    { do: "copy", site: "b", from: "a" },
    { do: "remove", site: "a" },
    { do: "copy", site: "a", from: "b" },
    { do: "edit", site: "b", port: 8080 },
    { do: "edit", site: "a", endpoints: { a5: "v2" } },
  ]),
  "a rename to a taken name gets another port, and the name becomes free": on(MERGING, [
    { do: "edit", site: "b", hasTls: true },
    { do: "edit", site: "a", service: 2, rulesName: "rules-2", hasTls: true },
    { do: "edit", site: "b", name: "till" },
    { do: "edit", site: "b", port: 8080 },
    { do: "remove", site: "a", service: 2 },
  ]),
  "a member's new port passes once the owner has left the host": on(MERGING, [
    { do: "edit", site: "a", service: 2, hosts: ["pos"], hasTls: true },
    { do: "edit", site: "b", hasTls: true },
    { do: "edit", site: "b", port: 8080 },
    { do: "edit", site: "a", service: 2, name: "new-a", hosts: ["bank"] },
  ]),
  "a site with TLS is removed": on(SEPARATE, [WITH_TLS, { do: "forget", site: "a" }]),
  "the owner of a shared host with TLS is removed": on(MERGING, [
    { do: "edit", site: "b", name: "pos-b", hasTls: true },
    WITH_TLS,
    { do: "forget", site: "b" },
  ]),
  "a service with TLS gets an endpoint on a new port while its new host is blocked": on(MERGING, [
    WITH_TLS,
    { do: "edit", site: "a", hosts: ["till"], endpoints: { x4: "v1" } },
    { do: "edit", site: "a", endpoints: { "a6:9001": "v3", x4: "v1" } },
  ]),
  "a renamed service changes its port while another site has its old TLS rule": on(SEPARATE, [
    WITH_TLS,
    { do: "copy", site: "b", from: "a" },
    { do: "edit", site: "a", name: "till", port: 8080 },
  ]),
};
