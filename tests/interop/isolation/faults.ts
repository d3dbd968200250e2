/** The faults that every route must isolate in the same way. Each starts and ends without objects. */
import { assertEquals } from "@std/assert";
import { A, B, C, many } from "../kubernetes/scenario.ts";
import { BOTH, ONE, startMachines, TWO } from "./machines.ts";

export function rivalEntry(route, name) {
  const spec = {
    hosts: [route.s.host(`rival-${name}`)],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
  };
  return route.manifest("ServiceEntry", name, spec);
}

export const FAULTS = {
  async "a refused rename keeps the service and its health, also after restarts"(route) {
    const { s, edge } = route;
    const machines = startMachines(s);
    const checked = (name, more) =>
      s.service(name, A, { ...machines.checked, hosts: undefined, ...more });
    await edge.edit({ services: [checked("cam"), checked("pos"), s.service("old")] });
    await route.settles({ cam: BOTH, pos: BOTH, old: A });

    const blocked = ["rejected ServiceEntry typo/cam", "rejected ServiceEntry cam"];
    await edge.edit({
      services: [checked("cam", { namespace: route.typo }), checked("pos"), s.service("new")],
    });
    await route.settles({ cam: BOTH, pos: BOTH, new: A }, blocked);
    machines.down = TWO;
    await route.settles({ cam: ONE, pos: ONE, new: A }, blocked);
    await edge.eventually("withdrawn", async () => (await edge.status()).health.withdrawn, 2);
    assertEquals((await edge.metrics()).sum("pinnace_blocked_objects"), 2);

    await route.restartDestination();
    await route.restartEdge();
    await (route.middle ?? edge).stop();
    machines.down = ONE;
    await (route.middle ?? edge).start();
    await route.settles({ cam: TWO, pos: TWO, new: A }, blocked);
    machines.down = undefined;
    await route.settles({ cam: BOTH, pos: BOTH, new: A }, blocked);
  },

  async "a contested rename keeps the old name until the rival goes"(route) {
    const { s, edge } = route;
    await route.setRivals([rivalEntry(route, "taken")]);
    await edge.edit({ services: s.services({ a: A, b: A }) });
    await route.settles({ a: A, b: A });
    await edge.edit({ services: [s.service("taken", B, { hosts: [s.host("a")] })] });
    await route.settles({ a: B }, ["conflict ServiceEntry taken", "conflict ServiceEntry a"]);
    await route.setRivals([]);
    await route.settles({ taken: B });
  },

  async "a route waits for its subset"(route) {
    const { s, edge } = route;
    await route.setRivals([route.manifest("DestinationRule", "a", { host: s.host("rival") })]);
    const endpoints = [{ address: B, labels: { version: "v1" } }];
    await edge.edit({ services: [s.service("a", B, { endpoints, split: { v1: 100 } })] });
    await route.settles({ a: B }, ["conflict DestinationRule a", "conflict VirtualService a"]);
    await route.setRivals([]);
    await route.settles({ a: B, "DestinationRule a": true, "VirtualService a": true });
  },

  async "a kept split keeps the endpoints of its subset"(route) {
    const { s, edge } = route;
    const at = (address, version, more) => {
      const endpoints = [{ address, labels: { version } }];
      return s.service("a", address, { endpoints, split: { [version]: 100 }, ...more });
    };
    const rules = { "DestinationRule a": true, "VirtualService a": true };
    const blocked = ["ServiceEntry", "DestinationRule", "VirtualService"]
      .flatMap((kind) => [`rejected ${kind} a`, `rejected ${kind} typo/a`]);
    await edge.edit({ services: [at(A, "v1")] });
    await route.settles({ a: A, ...rules });
    await edge.edit({ services: [at(B, "v1", { namespace: route.typo })] });
    await route.settles({ a: B, ...rules }, blocked);
    await edge.edit({ services: [at(C, "v2", { namespace: route.typo })] });
    await route.settles({ a: `${B},${C}`, ...rules }, blocked);
    await edge.edit({ services: [at(C, "v2")] });
    await route.settles({ a: C, ...rules });
  },

  async "a policy stays while its replacement is refused"(route) {
    const deny = (name, app, namespace) =>
      route.manifest("AuthorizationPolicy", name, {
        selector: { matchLabels: { app } },
        action: "DENY",
        rules: [{}],
      }, namespace);
    await route.setManifests([deny("old", "a"), deny("other", "b")]);
    await route.settles({ "AuthorizationPolicy old": true, "AuthorizationPolicy other": true });
    await route.setManifests([deny("new", "a", route.typo)]);
    await route.settles({ "AuthorizationPolicy old": true }, [
      "rejected AuthorizationPolicy typo/new",
      "rejected AuthorizationPolicy old",
    ]);
    await route.setManifests([]);
  },

  async "a rollback undoes only the refused object"(route) {
    const { s, edge } = route;
    await edge.edit({ push: { ...route.push, rollback: "auto" }, services: s.services({ a: A }) });
    await route.settles({ a: A });
    await edge.edit({
      services: [s.service("a", B), s.service("b", A, { namespace: route.typo })],
    });
    await route.settles({ a: B }, ["rejected ServiceEntry typo/b"]);
    const parked = async () => (await edge.status()).rollout.waves[0].parked?.resources;
    await edge.eventually("parked", parked, [`ServiceEntry ${route.typo}/b`]);
    await route.restartEdge();
    await edge.edit({
      services: [s.service("a", C), s.service("b", A, { namespace: route.typo })],
    });
    await route.settles({ a: C }, ["rejected ServiceEntry typo/b"]);
    await edge.edit({ services: s.services({ a: C, b: A }) });
    await route.settles({ a: C, b: A });
    await edge.eventually("parked", parked, undefined);
    await edge.edit({ push: route.push });
  },

  async "a hold keeps only its losses, and neither additions nor a restart release it"(route) {
    const { s, edge } = route;
    const lost = many(20);
    const held = Object.keys(lost).map((name) => `held ServiceEntry ${name}`);
    const added = Object.fromEntries(Object.keys(many(25)).map((name) => [`new-${name}`, A]));
    await edge.edit({ services: s.services({ ...lost, a: A }) });
    await route.settles({ ...lost, a: A });
    const mistyped = Object.keys(lost).map((name) =>
      s.service(name, A, { hosts: [s.host(`${name}.typo`)] })
    );
    await edge.edit({ services: [...mistyped, ...s.services({ a: B })] });
    await route.settles({ ...lost, a: B }, held);
    await edge.edit({ services: s.services({ ...added, a: B }) });
    await route.settles({ ...lost, ...added, a: B }, held);
    await route.restartDestination();
    await edge.edit({ services: s.services({ ...added, a: C }) });
    await route.settles({ ...lost, ...added, a: C }, held);
    await (route.middle ?? edge).confirm(await route.heldId());
    await route.settles({ ...added, a: C });
    await edge.edit({ services: [] });
    await (route.middle ?? edge).confirm(await edge.expect("a hold", () => route.heldId()));
  },
};
