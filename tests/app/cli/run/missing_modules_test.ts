import { assertEquals } from "@std/assert";
import { fileURLToPath } from "node:url";
import { Running } from "../../daemon/running.ts";
import { freePort } from "../../../interop/lib/ports.ts";
import { fullTest } from "../../../scale.ts";
import { folder } from "../command.ts";

const ROOT = new URL("../../../../", import.meta.url);

/** Modules that are loaded on first use, and what is logged if an upgrade has removed them. */
const MISSING = {
  "lib/app/health/health_checks.ts": /cannot start health checks/,
  "lib/app/daemon/alertmanager.ts": /cannot send alerts to Alertmanager/,
  "lib/sources/registries/common/dangling_rules.ts": /cannot check traffic rules/,
};

fullTest("run: keeps serving if a module is gone when it is first needed", async () => {
  const { imports } = JSON.parse(await Deno.readTextFile(new URL("deno.json", ROOT)));
  // Unlike deno.json, an import map needs an entry of its own for the subpaths of a package.
  for (const [name, target] of Object.entries<string>(imports)) {
    imports[`${name}/`] = `${target.replace(":", ":/")}/`;
  }
  for (const path of Object.keys(MISSING)) imports[new URL(path, ROOT).href] = "./gone.ts";
  await using dir = await folder({ "map.json": JSON.stringify({ imports }) });
  const launch = {
    command: Deno.execPath(),
    args: ["run", "-A", "--import-map", `${dir.path}/map.json`, "main.ts"],
    cwd: fileURLToPath(ROOT),
  };
  await using pinnace = await Running.start(launch, "services: []\n");
  const nobody = `http://127.0.0.1:${freePort()}`;
  await pinnace.write(`
include: [{ consul: "${nobody}" }]
alerts: { webhook: "${nobody}", format: alertmanager }
services: [{ name: a, ports: [80], endpoints: [127.0.0.1], healthCheck: { tcp: true } }]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: a }
spec: { host: a.default.svc.cluster.local }
`);
  for (const pattern of Object.values(MISSING)) await pinnace.logged(pattern);
  assertEquals((await pinnace.get("/readyz")).status, 200);
  assertEquals((await pinnace.end("SIGTERM")).code, 0);
});
