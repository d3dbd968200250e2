/** The old half of a refused rename gets no endpoint that the source's grants forbid, but loses some. */
import { assertEquals, assertMatch } from "@std/assert";
import { kindByName } from "../../lib/base/model/kind.ts";
import { World } from "./world.ts";

function service(name, bytes) {
  const spec = {
    hosts: ["pos.example.org"],
    ports: [{ number: 80, name: "http", protocol: "HTTP" }],
    resolution: "STATIC",
    endpoints: bytes.map((byte) => ({ address: `10.200.0.${byte}` })),
  };
  return [{ kind: "ServiceEntry", name, spec }];
}

const RANGES = { endpointRanges: ["10.200.0.0/25"] };

/** Each has the grants, and the last address bytes before the rename, in it, and served after it. */
const RENAMES = {
  "an address outside its ranges": [RANGES, [1, 4], [1, 200], [1]],
  "such an address, but an allowed one": [RANGES, [1], [2, 200], [2]],
  "such an address for an empty service": [RANGES, [], [200], []],
  "endpoints beyond its quota": [{ quota: { endpoints: 2 } }, [1, 4], [1, 2, 3], [1]],
};

for (const kind of ["single", "replica"]) {
  for (const mode of ["separate", "merge"]) {
    for (const [title, [grants, before, sent, served]] of Object.entries(RENAMES)) {
      Deno.test(`${kind} receiver, ${mode}: a rename gives no source ${title}`, async () => {
        await using world = new World(kind, mode, { from: [{ source: "*", ...grants }] });
        await world.receiver.start();
        const site = await world.connect("a", service("shop/pos", before));
        await world.publish(site, service("shop/till", sent));
        await world.time.sleep(5000);
        assertEquals(site.blocks.get("ServiceEntry shop/till").code, "rejected");
        const endpoints = (await world.receiver.objects())
          .flatMap(({ kind, spec }) => kind === "WorkloadEntry" ? spec : spec.endpoints ?? []);
        assertEquals(endpoints.map(({ address }) => Number(address.split(".")[3])), served);
      });
    }
  }
}

function allowPolicy(name) {
  const spec = { rules: [{ from: [{ source: { namespaces: ["tills"] } }] }] };
  return { kind: "AuthorizationPolicy", name, spec };
}

for (const kind of ["single", "replica"]) {
  Deno.test(`${kind} receiver: a refused mesh-wide policy does not cost a source its copy of another`, async () => {
    const from = [{ source: "*", exceptNamespaces: ["istio-system"] }];
    const collections = ["ServiceEntry", "AuthorizationPolicy"].map((one) =>
      kindByName(one).collection
    );
    await using world = new World(kind, "separate", { from, collections });
    await world.receiver.start();
    const shared = [...service("shop/pos", [1]), allowPolicy("shop/tills")];
    const first = await world.connect("a", shared);
    await world.connect("b", [...shared, allowPolicy("istio-system/all")]);
    await world.publish(first, service("shop/pos", [1]));
    await world.time.sleep(20_000);
    const policies = (await world.receiver.objects())
      .filter((one) => one.kind === "AuthorizationPolicy");
    assertEquals(policies.map(({ name }) => name), ["shop/tills"]);
  });

  Deno.test(`${kind} receiver: an ALLOW policy takes over closed while its DENY policy is refused`, async () => {
    const from = [{ source: "*", exceptNamespaces: ["istio-system"] }];
    const collections = [kindByName("AuthorizationPolicy").collection];
    await using world = new World(kind, "separate", { from, collections });
    const servedRules = async () => {
      await world.time.sleep(20_000);
      return (await world.receiver.objects()).map(({ name, spec }) => [name, spec.rules]);
    };
    await world.receiver.start();
    const allowance = allowPolicy("shop/callers");
    const denial = allowPolicy("istio-system/guests");
    denial.spec.action = "DENY";
    const first = await world.connect("a", [{ ...allowance, spec: { rules: [{}] } }]);
    const second = await world.connect("b", [allowance, denial]);

    await world.publish(first, []);
    assertEquals(await servedRules(), [["shop/callers", undefined]]);
    const block = second.blocks.get("AuthorizationPolicy shop/callers");
    assertEquals(block.waitsFor, "AuthorizationPolicy istio-system/guests");
    assertMatch(block.reason, /served without its rules/);

    await world.publish(second, [allowance]);
    assertEquals(await servedRules(), [["shop/callers", allowance.spec.rules]]);
  });

  Deno.test(`${kind} receiver: an ALLOW policy is closed only while its DENY policy has lost its name`, async () => {
    const collections = [kindByName("AuthorizationPolicy").collection];
    const policiesOf = (site) =>
      ["ALLOW", "DENY"].map((action) => ({
        kind: "AuthorizationPolicy",
        name: `shop/${action.toLowerCase()}`,
        spec: { action, rules: [{ to: [{ operation: { paths: [`/${site}`] } }] }] },
      }));
    const pathsIn = (objects) =>
      objects.map(({ name, spec }) =>
        `${name} ${spec.rules?.[0].to[0].operation.paths ?? "closed"}`
      );
    for (const keepsDenial of [true, false]) {
      await using world = new World(kind, "separate", { collections });
      await world.receiver.start();
      const first = await world.connect("a", policiesOf("a"));
      await world.connect("b", policiesOf("b"));
      await world.time.sleep(5000);
      const pushes = new Set();
      world.receiver.onWrite = (objects) => pushes.add(pathsIn(objects).sort().join(", "));

      await world.publish(first, keepsDenial ? policiesOf("a").slice(1) : []);
      await world.time.sleep(20_000);
      const expected = keepsDenial
        ? "shop/allow closed, shop/deny /a"
        : "shop/allow /b, shop/deny /b";
      // A cluster takes one policy at a time, so the ALLOW policy is closed between the two states.
      const between = keepsDenial || kind === "single"
        ? []
        : ["shop/allow closed, shop/deny /a", "shop/allow closed, shop/deny /b"];
      assertEquals([...pushes], [...between, expected]);
    }
  });

  Deno.test(`${kind} receiver: a refused AUDIT policy closes no ALLOW policy that takes over`, async () => {
    const from = [{ source: "*", exceptNamespaces: ["istio-system"] }];
    const collections = [kindByName("AuthorizationPolicy").collection];
    await using world = new World(kind, "separate", { from, collections });
    await world.receiver.start();
    const allowance = allowPolicy("shop/callers");
    const audit = allowPolicy("istio-system/guests");
    audit.spec.action = "AUDIT";
    const first = await world.connect("a", [{ ...allowance, spec: { rules: [{}] } }]);
    await world.connect("b", [allowance, audit]);

    await world.publish(first, []);
    await world.time.sleep(20_000);
    const served = await world.receiver.objects();
    assertEquals(served.map(({ spec }) => spec.rules), [allowance.spec.rules]);
  });
}
