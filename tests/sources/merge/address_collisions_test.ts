import { assertEquals } from "@std/assert";
import { allocateAddress } from "../../../lib/base/model/auto_address.ts";
import { FakeNacos } from "../registries/nacos/fake_server.ts";
import { startEdge } from "../registries/common/harness.ts";

const RANGE = "198.18.0.0/24";

/** Returns two names with one address. The newcomer's sorts first, so only its age can decide. */
function collidingNames(): [holder: string, newcomer: string] {
  const addressOf = (name: string): string => allocateAddress(RANGE, "default", `${name}.test`);
  for (let number = 0;; number++) {
    if (addressOf(`a${number}`) === addressOf("db")) return ["db", `a${number}`];
  }
}

Deno.test("address collisions: a registry's newcomer stays blocked over a restart, until it has an address", async () => {
  const [holder, newcomer] = collidingNames();
  await using nacos = await FakeNacos.start();
  nacos.set(holder, [{ ip: "10.1.0.1", port: 5432 }]);
  const entry = { ...nacos.entry, host: "{service}.test" };
  const config = `defaults: { addresses: ${RANGE} }`;
  await using edge = await startEdge(entry, { config });
  await edge.serves("db.test", ["10.1.0.1:5432"]);
  nacos.set(newcomer, [{ ip: "10.1.0.2", port: 5432 }]);
  for (const step of [() => {}, () => edge.restart()]) {
    await step();
    const { subject } = await edge.finding("pinnace/address-collision");
    assertEquals([subject, await edge.hosts()], [`default/${newcomer}.test`, ["db.test"]]);
  }
  await edge.configure(
    { ...entry, overrides: { [newcomer]: { addresses: ["240.0.0.10"] } } },
    config,
  );
  await edge.serves(`${newcomer}.test`, ["10.1.0.2:5432"]);
});

Deno.test("address collisions: a local newcomer does not take the address of a registry's service", async () => {
  const [holder, newcomer] = collidingNames();
  await using nacos = await FakeNacos.start();
  nacos.set(holder, [{ ip: "10.1.0.1", port: 5432 }]);
  const entry = { ...nacos.entry, host: "{service}.test" };
  const config = `defaults: { addresses: ${RANGE} }`;
  await using edge = await startEdge(entry, { config });
  await edge.serves("db.test", ["10.1.0.1:5432"]);
  const keys = "ports: 5432, endpoints: 127.0.0.1, healthCheck: { tcp: true, port: 1 }";
  await edge.configure(
    entry,
    `${config}\nservices: [{ name: own, hosts: ${newcomer}.test, ${keys} }]`,
  );
  const { subject } = await edge.finding("pinnace/address-collision");
  assertEquals([subject, await edge.hosts()], ["default/own", ["db.test"]]);
  await edge.configure(
    { ...entry, services: ["other"] },
    `${config}\npush: { guard: 100% }\nservices: [{ name: own, hosts: ${newcomer}.test, ${keys} }]`,
  );
  await edge.until(
    "the newcomer is served",
    async () => `${await edge.hosts()}` === `${newcomer}.test`,
  );
});

Deno.test("address collisions: a registry's newcomer does not take the range of another service", async () => {
  await using nacos = await FakeNacos.start();
  nacos.set("orders", [{ ip: "10.1.0.1", port: 5432 }]);
  const entry = { ...nacos.entry, host: "{service}.test", addresses: ["10.1.0.0/24"] };
  await using edge = await startEdge(entry);
  await edge.serves("orders.test", ["10.1.0.1:5432"]);
  nacos.set("ledger", [{ ip: "10.1.0.2", port: 5432 }]);
  const { subject } = await edge.finding("pinnace/address-collision");
  assertEquals([subject, await edge.hosts()], ["default/ledger.test", ["orders.test"]]);
  await edge.configure({ ...entry, overrides: { ledger: { addresses: ["auto"] } } });
  await edge.serves("ledger.test", ["10.1.0.2:5432"]);
});
