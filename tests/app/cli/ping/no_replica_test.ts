import { assertEquals } from "@std/assert";
import type { Connection } from "../../../../lib/app/cli/cluster/connection.ts";
import { withoutReplica } from "../../../../lib/app/cli/ping/no_replica.ts";
import { pingReport } from "../../../../lib/app/daemon/ping/report.ts";
import { failed } from "../../../../lib/core/plugin/diagnosis/step.ts";

Deno.test("ping: the chart's Deployment tells a stopped replica from a stopped site", async () => {
  const steps = [failed("site", "fra is disconnected", "start it")];
  const report = pingReport({ service: "shop/web", hosts: ["web"], steps });
  const failuresWith = async (...items: object[]): Promise<string[]> => {
    const client = { access: {}, call: () => Promise.resolve({ items }) };
    const connection = { target: {}, resources: { client } } as unknown as Connection;
    const { steps } = await withoutReplica(report, connection, "hub");
    return steps.filter(({ status }) => status === "failed").map(({ step }) => step);
  };
  assertEquals(await failuresWith({ status: { readyReplicas: 1 } }), ["site"]);
  assertEquals(await failuresWith({ status: {} }), ["receiver"]);
  assertEquals(await failuresWith(), ["connection"]);
});
