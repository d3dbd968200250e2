import { assertEquals } from "@std/assert";
import { runToCompletion } from "../../../lib/base/util/run_to_completion.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { decodeObject } from "../../../lib/core/snapshot/decode_object.ts";
import { rolesOf, usesOf } from "../../../lib/sites/tunnel/roles.ts";
import { type DeclaredEndpoints, endpointsOf } from "../../../lib/sites/tunnel/targets.ts";
import { entry, workload } from "./objects.ts";

const SELECTED = {
  bySubsets: new Set(["track=canary", "topology.kubernetes.io/zone=b"]),
  byServices: new Set(["app=web", "app=db"]),
};

/** Counts the distinct roles of the only target of each set of objects. */
function countRoles(kind: string, sets: readonly (Resource | Resource[])[]): number {
  const roles = sets.flatMap((set) => {
    const objects = [set].flat().map((one) => ({
      uses: usesOf(one.name, decodeObject(kind, one), endpointsOf(kind, one) as DeclaredEndpoints),
    }));
    return [...runToCompletion(rolesOf(objects, SELECTED)).values()];
  });
  return new Set(roles).size;
}

const at = (fields: object) => entry({ endpoints: [{ address: "192.168.1.11", ...fields }] });

Deno.test("a role depends on the services, the service port and the subsets alone", () => {
  const alike = [entry(), at({ ports: { http: 81 } }), at({ labels: { pod: "x" }, weight: 2 })];
  assertEquals(countRoles("ServiceEntry", alike), 1);
  const other = entry({ hosts: ["db.example.org"] });
  const distinct = [
    entry(),
    other,
    [entry(), other],
    entry({}, { namespace: "bank" }),
    entry({ ports: [{ name: "http", number: 81, targetPort: 80 }] }),
    at({ labels: { track: "canary" } }),
    at({ labels: { version: "v2" } }),
    at({ locality: "eu/b" }),
  ];
  assertEquals(countRoles("ServiceEntry", distinct), distinct.length);
});

Deno.test("the services of a workload follow from its labels", () => {
  const ports = { http: 80 };
  const web = workload({ ports, labels: { app: "web", pod: "x" } });
  const renamed = workload({ ports }, { name: "y", labels: { app: "web", pod: "y" } });
  assertEquals(countRoles("WorkloadEntry", [web, renamed]), 1);
  const distinct = [
    web,
    workload({ ports: { admin: 80 }, labels: { app: "web" } }),
    ...["db", "unknown", "other"].map((app) => workload({ ports, labels: { app } })),
  ];
  assertEquals(countRoles("WorkloadEntry", distinct), distinct.length);
});
