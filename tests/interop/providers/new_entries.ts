/**
 * A new entry waits for the rule that makes its callers encrypt. The mesh is `REGISTRY_ONLY`, so
 * every request that reaches a provider has used the entry.
 *
 * @module
 */
import { assert, assertEquals, assertNotMatch } from "@std/assert";
import { until } from "../lib/wait.ts";
import { atSite, fileOf, hostOf, manifest, type Mesh } from "./mesh.ts";
import { at, HTTPS_API, type Scenario, type Scenarios, SNI, vendor } from "./scenario.ts";
import { DENIAL } from "./webhook.ts";

const CROWD = 40;

const GRANT = /pinnace grant fra --field '[^']*caCertificates'/;

/** The finding for an entry that is served without its rule. */
const NOT_ENCRYPTED = /not encrypted/;

function fileWith(name: string, lastByte: number, more: object = {}): string {
  return fileOf([{ ...HTTPS_API, name, endpoints: [at(lastByte)], ...more }]);
}

/** Follows "TLS to your own backends". An invited site needs a grant to name the file. */
function withPrivateCa(mesh: Mesh): object {
  const caCertificates = mesh.machine.folder.at("roots.crt");
  return { tls: { sni: SNI, caCertificates }, exportTo: ["."] };
}

export const NEW_ENTRIES: Scenarios = {
  "a save of many new services sends no plaintext": {
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(100));
      const names = Array.from({ length: CROWD }, (_, index) => `crowd-${index + 10}`);
      const callers = [names[0]!, names.at(-1)!].map((name) => fixtures.calls(hostOf(name)));
      await Promise.all(callers.map((calls) => calls.fail(1)));
      const services = names.map((name) => ({ ...HTTPS_API, name, endpoints: [at(100)] }));
      await mesh.save("crowd", fileOf(services));
      await Promise.all(callers.map((calls) => calls.succeed()));
    },
  },
};

export const BEHIND_A_WEBHOOK: Scenarios = {
  "an entry waits while its rule is being written": {
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(101));
      mesh.cluster.webhook.delayed.add(hostOf("delayed"));
      const calls = fixtures.calls(hostOf("delayed"));
      await mesh.save("delayed", fileWith("delayed", 101));
      await calls.succeed();
    },
  },

  "an entry waits while a webhook denies its rule": {
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(102));
      const { denied } = mesh.cluster.webhook;
      denied.add(hostOf("denied"));
      const calls = fixtures.calls(hostOf("denied"));
      await mesh.save("denied", fileWith("denied", 102));
      for (const command of mesh.statusCommands) {
        await mesh.shows(command, /shop\/denied\b/, new RegExp(DENIAL));
      }
      await calls.fail();
      denied.delete(hostOf("denied"));
      // The sink would retry the unchanged rule only after its backoff.
      const trafficPolicy = { connectionPool: { tcp: { maxConnections: 100 } } };
      await mesh.save("denied", fileWith("denied", 102, { trafficPolicy }));
      await calls.succeed();
    },
  },

  "someone else's rule with TLS is enough": {
    existing: [
      manifest("DestinationRule", "git-tls", {
        host: hostOf("covered"),
        trafficPolicy: { tls: { mode: "SIMPLE", sni: SNI } },
      }),
    ],
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(103));
      mesh.cluster.webhook.denied.add(hostOf("covered"));
      const calls = fixtures.calls(hostOf("covered"));
      await mesh.save("covered", fileWith("covered", 103));
      await calls.succeed();
    },
  },
};

export const WITHOUT_A_GRANT: Scenarios = {
  "an entry waits for the grant that its rule needs": {
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(104));
      const calls = fixtures.calls(hostOf("private"));
      await mesh.save("private", fileWith("private", 104, withPrivateCa(mesh)));
      let remedy = "";
      for (const command of mesh.statusCommands) {
        const output = await mesh.shows(command, /shop\/private\b/, GRANT);
        assertNotMatch(output, /shop\/private\b[^.]*\bnot encrypted/);
        remedy = GRANT.exec(output)![0];
      }
      await calls.fail();
      await mesh.machine.run(`${remedy} ${mesh.receiver.flags}`);
      await calls.succeed();
    },
  },
};

/** Restarts the receiver, so no other scenario may be running. */
export const UPGRADE: Scenario = {
  async run(mesh, fixtures) {
    const provider = await fixtures.provider(vendor(105));
    // A tunnel would end with the receiver, and hide whether the entry is still served.
    const keys = { ...withPrivateCa(mesh), tunnel: false };
    const calls = fixtures.calls(hostOf("legacy"));
    await mesh.save("legacy", fileWith("legacy", 105, keys));
    await until("0.6.0 serves the entry without its rule", () => provider.plaintext > 0);
    await mesh.shows(atSite("status"), NOT_ENCRYPTED);

    await mesh.receiver.upgrade!();
    await fixtures.provider(vendor(106));
    await mesh.save("later", fileWith("later", 106));
    await fixtures.calls(hostOf("later")).succeed();
    const before = provider.plaintext;
    await calls.fail();
    assert(provider.plaintext > before, "the upgrade has withdrawn the entry");
    const status = await mesh.shows(atSite("status"), NOT_ENCRYPTED, GRANT);

    await mesh.machine.run(`${GRANT.exec(status)![0]} ${mesh.receiver.flags}`);
    await calls.succeed();
    provider.plaintext = 0;
    const { length } = calls.failures;
    await calls.succeed();
    assertEquals(calls.failures.slice(length), []);
  },
};
