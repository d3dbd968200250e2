import { assertEquals, assertNotMatch } from "@std/assert";
import { mayTakeOver } from "../../../lib/kubernetes/replica/withdrawn.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { InProcess } from "../../app/cli/in_process.ts";
import { succeeds } from "../../interop/enrolment/bench.ts";
import { fullTest } from "../../scale.ts";
import { Rig } from "./rig.ts";

const KIND = "AuthorizationPolicy";

function policy(name, caller, action = "ALLOW") {
  const spec = {
    action,
    selector: { matchLabels: { app: name } },
    rules: [{ from: [{ source: { namespaces: [caller] } }] }],
  };
  return {
    apiVersion: "security.istio.io/v1",
    kind: KIND,
    metadata: { name, namespace: "shop" },
    spec,
  };
}

fullTest(
  "revoked site: a single receiver keeps its served policy, but lets none take over",
  async () => {
    await using stack = new AsyncDisposableStack();
    const rig = await Rig.start(stack);
    const served = () => succeeds("probe", rig.listen, "--type", KIND, "--format", "yaml");
    const start = async (site, policies, last) => {
      await rig.join(site, ["--kind", KIND], [], policies);
      stack.use(new InProcess(rig.bench.config(site)));
      await rig.until(`${site} is served`, async () => (await served()).includes(last));
    };
    await start("fra", [policy("orders", "tills")], "tills");
    await start("lis", [policy("orders", "guests"), policy("stock", "kiosks")], "kiosks");

    await succeeds("revoke", "lis", "--wait", ...rig.bench.receiver);
    await succeeds("revoke", "fra", "--remove", "--wait", ...rig.bench.receiver);
    await rig.until("the owner's policy has gone", async () => !(await served()).includes("tills"));
    assertNotMatch(await served(), /guests/);
    assertEquals((await served()).includes("kiosks"), true);
  },
);

Deno.test("revoked site: at a replica, only a policy that admits nobody takes over", () => {
  const verdictsFor = (grants) =>
    ["ALLOW", "DENY", undefined].map((action) => {
      const { metadata, spec } = policy("orders", "guests", action);
      const packed = specCodec(KIND).pack(spec);
      const resource = action &&
        encodeResource({ ...metadata, labels: {}, annotations: {} }, packed);
      return mayTakeOver({ kind: KIND, name: "shop/orders", resource }, grants);
    });
  assertEquals(verdictsFor({ namespaces: ["shop"] }), [true, true, true]);
  assertEquals(verdictsFor({ namespaces: ["shop"], isRevoked: true }), [false, true, false]);
});
