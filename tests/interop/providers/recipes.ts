/**
 * The manual's recipes, as printed there.
 *
 * @module
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { load } from "js-yaml";
import { blocks, section } from "../lib/guide.ts";
import { until } from "../lib/wait.ts";
import { change, databaseRecipe } from "../recipes/machine.ts";
import type { Caller } from "./caller.ts";
import { PROVIDER_HOSTS } from "./cases.ts";
import { atSite, documents, fileOf, hostOf, manifest, type Mesh } from "./mesh.ts";
import { assertKeptAlive } from "./policies.ts";
import {
  answeredBy,
  at,
  backend,
  eventually,
  type Fixtures,
  HTTPS_API,
  responders,
  sample,
  type Scenario,
  type Scenarios,
  SNI,
  vendor,
} from "./scenario.ts";

export const STANDBY_HOST = "pos.example.org";

export const LEDGER_PORT = 5432;

/** Returns the one line of the reference's section "Timeouts and retries" that sets `key`. */
async function printedKey(key: string): Promise<object> {
  const all = blocks(await section("reference/traffic.md", "Timeouts and retries"), "yaml");
  return load(all.find((text) => text.startsWith(`${key}:`))!) as object;
}

function callHttps(caller: Caller): Promise<string[]> {
  const options = { port: 443, address: PROVIDER_HOSTS[SNI] };
  return sample(async () => (await caller.get(SNI, "/", options)).sni);
}

/** Starts from a mesh in which `https://` works. Returns the recipe. */
async function followHttpsRecipe(mesh: Mesh, fixtures: Fixtures): Promise<string> {
  const { caller } = mesh;
  const [recipe] = await change("Call a provider", "yaml");
  await fixtures.provider({ address: PROVIDER_HOSTS[SNI], sites: [SNI] });
  await eventually("https:// works before the edit", () => callHttps(caller));
  // The cases have a service with the recipe's name.
  const renamed = recipe!.replace("name: pay", "name: vendor");
  await mesh.save("vendor", renamed);
  await eventually("http:// works", () => caller.get(SNI));
  await eventually("https:// still works", () => callHttps(caller));
  return renamed;
}

/** For a `REGISTRY_ONLY` mesh, in which callers of `https://` already need an entry. */
export const HTTPS_RECIPE: Scenarios = {
  "the recipe for an HTTPS API keeps the callers of an earlier entry": {
    async run(mesh, fixtures) {
      await mesh.save("vendor", fileOf([{ name: "vendor", hosts: [SNI], ports: ["443/TLS"] }]));
      await followHttpsRecipe(mesh, fixtures);
    },
  },
};

/**
 * By default, Istio passes unknown hosts through, and gives a declared one a virtual IP. This lifts
 * `REGISTRY_ONLY` for a while, so no other scenario may be running.
 */
export const HTTPS_RECIPE_IN_OPEN_MESH: Scenario = {
  async run(mesh, fixtures) {
    const { caller, cluster: { kube } } = mesh;
    const outboundTrafficPolicy = { mode: "ALLOW_ANY" };
    const open = documents([manifest("Sidecar", "open", { outboundTrafficPolicy })]);
    await kube.kubectl(["apply", "-f", "-"], open);
    const recipe = await followHttpsRecipe(mesh, fixtures);
    await eventually("https:// works at the virtual IP", async () => {
      assert(caller.virtualIp(SNI) !== undefined, "the host has none");
      await callHttps(caller);
    });

    await mesh.save("vendor", recipe.replace(", 443/HTTPS", ""));
    await eventually("the second port was needed", () => assertRejects(() => callHttps(caller)));
    await mesh.shows(atSite("validate"), /pods that call https:\/\/[^[]*443\/HTTPS/);
    await mesh.save("vendor", recipe);
    await eventually("the warning's remedy works", () => callHttps(caller));

    await kube.kubectl(["delete", "-f", "-"], open);
    await eventually("the mesh is closed again", async () => {
      const unknown = await caller.request("unknown.example");
      assertEquals(unknown.status, 502);
    });
  },
};

export const RECIPES: Scenarios = {
  "the recipe for keepalive makes the proxy probe an idle connection": {
    async run(mesh, fixtures) {
      await fixtures.provider(backend(20, { port: LEDGER_PORT, isStream: true }));
      const [recipe] = await databaseRecipe("Keep idle database connections open", "yaml");
      await mesh.save("ledger", recipe!);
      await assertKeptAlive(mesh.caller, hostOf("ledger"), LEDGER_PORT);
    },
  },

  "the recipe for sticky sessions keeps a user with the cookie on one backend": {
    async run(mesh, fixtures) {
      const { caller } = mesh;
      await fixtures.providers([backend(14), backend(15)]);
      const [recipe] = await change("Send each user to the same backend", "yaml");
      await mesh.save("cart", recipe!);
      await answeredBy(caller, hostOf("cart"), at(14), at(15));
      await eventually("the cookie leads to the first response's backend", async () => {
        const { body, headers } = await caller.exchange(hostOf("cart"));
        const cookie = headers["set-cookie"]![0]!.split(";")[0]!;
        assertEquals(await responders(caller, hostOf("cart"), { cookie }), [JSON.parse(body).from]);
      });
    },
  },

  "the example for `retries` repeats a slow try": {
    async run(mesh, fixtures) {
      const [, second] = await fixtures.providers([backend(140), backend(141)]);
      const service = { name: "slow", ports: ["80:8080/HTTP"], endpoints: [at(140), at(141)] };
      await mesh.save("slow", fileOf([{ ...service, ...await printedKey("retries") }]));
      await answeredBy(mesh.caller, hostOf("slow"), at(140), at(141));
      second!.condition = "stalled";
      // On a busy machine, even the working backend can miss the example's limit of a second.
      await eventually("a request that the stalled backend got is answered", async () => {
        const path = `/${crypto.randomUUID()}`;
        const { from } = await mesh.caller.get(hostOf("slow"), path);
        assertEquals(from, at(140));
        assert(second!.requests.has(path), "no try was slow");
      });
    },
  },

  "a short `connectTimeout` saves the requests to a machine that is switched off": {
    async run(mesh, fixtures) {
      // With fewer, Envoy may pick the dead endpoint for every retry, because it looks idle.
      const working = [142, 145, 146, 147];
      await fixtures.providers(working.map((lastByte) => backend(lastByte)));
      await mesh.machine.run(`nft '${dropping(at(143))}'`);
      await mesh.save(
        "pool",
        fileOf([{
          name: "pool",
          ports: ["80:8080/HTTP"],
          endpoints: [...working, 143].map(at),
          timeout: "5s",
          tunnel: false, // through a tunnel, the proxy's own connection succeeds
          ...await printedKey("trafficPolicy"),
        }]),
      );
      await eventually("the service is served", () => mesh.caller.get(hostOf("pool")));
      const calls = fixtures.calls(hostOf("pool"));
      await until("three connections time out", async () => {
        return await mesh.caller.connectTimeouts(hostOf("pool")) >= 3;
      });
      await calls.succeed();
      assertEquals(calls.failures, []);
    },
  },

  "a VirtualService corrects `X-Forwarded-Proto`": {
    async run(mesh, fixtures) {
      await fixtures.provider(vendor(144));
      const host = hostOf("forwarded");
      const service = { ...HTTPS_API, name: "forwarded", endpoints: [at(144)] };
      const isTold = (scheme: string) =>
        eventually(`the backend is told ${scheme}`, async () => {
          assertEquals((await mesh.caller.get(host)).forwardedProto, scheme);
        });
      await mesh.save("forwarded", fileOf([service]));
      await isTold("http");
      const [, line] = /`(headers: .*?)`/.exec(await section("reference/traffic.md", "TLS"))!;
      const http = [{ ...load(line!) as object, route: [{ destination: { host } }] }];
      const route = manifest("VirtualService", "forwarded", { hosts: [host], http });
      await mesh.save("forwarded", fileOf([service], route));
      await isTold("https");
    },
  },
};

/** Envoy without istiod has no `failoverPriority`. */
export const STANDBY: Scenarios = {
  "the rule for a standby ejects a primary that answers with errors": {
    async run(mesh, fixtures) {
      const [primary] = await fixtures.providers([backend(30), backend(31)]);
      const task = await section("sites.md", "Serve one name from many sites");
      const [, services, rule] = blocks(task, "yaml");
      const labelled = `{ address: ${at(30)}, labels: { role: primary } }`;
      await mesh.save("pos", services!.replace(at(30), labelled));
      await mesh.save("pos", services!.replace(at(30), at(31)), "ams");
      await answeredBy(mesh.caller, STANDBY_HOST, at(30), at(31));
      await mesh.save("pos", services!.replace(at(30), labelled) + rule);
      await mesh.save("pos", services!.replace(at(30), at(31)) + rule, "ams");
      await answeredBy(mesh.caller, STANDBY_HOST, at(30));
      primary!.condition = "failing";
      await answeredBy(mesh.caller, STANDBY_HOST, at(31));
    },
  },
};

/** Returns the commands of `nft` that silently drop all packets to an address. */
function dropping(address: string): string {
  return [
    "add table ip off",
    "add chain ip off in { type filter hook input priority 0; }",
    `add rule ip off in ip daddr ${address} drop`,
  ].join("; ");
}
