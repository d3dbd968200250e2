/** Shared hosts whose owner leaves them to a site that uses another namespace. */
import { assertEquals } from "@std/assert";
import { A, B, C } from "../kubernetes/scenario.ts";
import { ownerOf } from "../lib/edit_history.ts";
import { LEASES, SERVICE_ENTRIES } from "../lib/kube_resources.ts";
import { until } from "../lib/wait.ts";
import { Sites } from "./shared_hosts.ts";

const ROUTES = { ...SERVICE_ENTRIES, plural: "virtualservices" };

/** Sends all traffic to a version that no other site has. */
function splitTo(address, version) {
  return { endpoints: [{ address, labels: { version } }], split: { [version]: 100 } };
}

export const INHERITED_HOSTS = {
  async "shared: a blocked heir edits, renames and drains, and no split fails"(s, peers) {
    const namespace = await s.namespace("b");
    const sites = await Sites.start(s, peers);
    const a = await sites.join("a", [sites.pos(A, splitTo(A, "v1"))]);
    const b = await sites.join("b", [sites.pos(B, { namespace })]);
    await sites.join("c", [sites.pos(C)]);
    await a.edit({ services: [s.service("other")] });
    await b.behind(/previous owner's entry/);
    await sites.serve([B, C]);
    assertEquals(await s.kube.list(ROUTES, s.name), []);

    await b.edit({ services: [sites.pos(A, { namespace, ...splitTo(A, "v2") })] });
    await sites.serve([A, C]);
    await b.behind(/VirtualService/);
    assertEquals(await s.kube.list(ROUTES, namespace), []);

    const renamed = { ...sites.pos(B, { namespace }), name: "till" };
    await b.edit({ services: [renamed] });
    await sites.serve([B, C]);
    await b.edit({ services: [{ ...renamed, endpoints: [] }] });
    await sites.serve([C]);
    await b.synced();
  },

  async "shared: an inherited split stays until the last site has left its version"(s, peers) {
    const namespace = await s.namespace("b");
    const sites = await Sites.start(s, peers);
    const a = await sites.join("a", [sites.pos(A, splitTo(A, "v1"))]);
    const b = await sites.join("b", [sites.pos(B, { namespace })]);
    const c = await sites.join("c", [sites.pos(C, splitTo(C, "v1"))]);
    const routes = async () => (await s.kube.list(ROUTES, s.name)).map(ownerOf);
    await a.edit({ services: [s.service("other")] });
    await b.behind(/previous owner's entry/);
    await b.edit({ services: [sites.pos(A, { namespace, ...splitTo(A, "v2") })] });
    await sites.serve([A, C]);
    assertEquals(await routes(), [`${s.name}-b`]);
    await c.edit({ services: [sites.pos(C, splitTo(C, "v2"))] });
    await b.eventually("the split is gone", routes, []);
  },

  async "shared: an heir moves the entry only when most sites can follow"(s, peers) {
    const namespace = await s.namespace("b");
    const sites = await Sites.start(s, peers);
    const a = await sites.join("a", [sites.pos(A)]);
    const b = await sites.join("b", [sites.pos(B, { namespace })]);
    const c = await sites.join("c", [sites.pos(C, { namespace })]);
    await c.stop();
    await until("the release of its Lease", async () => {
      const leases = await s.kube.list(LEASES, s.name);
      return leases.some((one) => ownerOf(one) === `${s.name}-c` && !one.spec.holderIdentity);
    });
    await a.edit({ services: [s.service("other")] });
    await b.behind(/only 1 of its 2 sites are connected/);
    await sites.serve([B, C]);
    await c.start();
    await sites.serve([B, C], { namespace });
    await b.synced();
  },

  async "shared: a limited heir yields its entry, but not to one without endpoints"(s, peers) {
    const own = await s.namespace("b");
    const namespace = await s.namespace("c");
    const from = [{ source: `${s.name}-b`, namespaces: [s.name, own] }, { source: "*" }];
    const sites = await Sites.start(s, peers, { from });
    const namesake = sites.pos(A, { namespace: own, hosts: [s.host("other")] });
    const a = await sites.join("a", [sites.pos(A), namesake]);
    const b = await sites.join("b", [sites.pos(B, { namespace: own })]);
    await a.edit({ services: [namesake] });
    await b.behind(/the cluster has one of that name/);
    const c = await sites.join("c", [sites.pos(C, { namespace, endpoints: [] })]);
    assertEquals(await s.kube.list(SERVICE_ENTRIES, namespace), []);
    await sites.serve([B]);
    await c.edit({ services: [sites.pos(C, { namespace })] });
    await s.holds({});
    await sites.serve([C], { namespace });
  },
};
