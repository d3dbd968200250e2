import { assertEquals } from "@std/assert";
import { withMachinesStandingIn } from "../../../../../lib/app/daemon/ping/served.ts";
import { machinesHost } from "../../../../../lib/base/model/cluster_move.ts";
import { moveTargets } from "../../../../../lib/core/convert/cluster_move.ts";
import { serve } from "./comparing.ts";
import { HOST } from "./envoy.ts";

Deno.test("ping --from: while the machines stand in, it expects the routes to lead only to them", async () => {
  for (const share of [50, 100]) {
    const served = await serve({
      entry: { annotations: { "pinnace-to-cluster": String(share) } },
      routes: { http: [{ route: moveTargets({ destination: { host: HOST } }, share) }] },
    });
    const [own] = withMachinesStandingIn(served).targets;
    const hosts = own.routes.flatMap(({ shares }) => shares.map(({ host }) => host));
    assertEquals([own.share.percent, hosts], [0, [machinesHost(HOST)]]);
  }
});
