import { assertEquals } from "@std/assert";
import { Alerting } from "../../lib/daemon/alerting.ts";
import { Log } from "../../lib/log/log.ts";
import { SETTINGS } from "../snapshot/snapshots.ts";

Deno.test("alerting: does not log alerts that were already logged at their origin", async () => {
  const kinds: string[] = [];
  const said = Promise.withResolvers<void>();
  const sink = (line: string) => {
    kinds.push(JSON.parse(line).kind);
    said.resolve();
  };
  await using alerting = new Alerting({
    log: new Log({ level: "debug", format: "json", sink }),
    folder: "/",
    alerts: () =>
      (["refused", "held", "pinned"] as const).map((kind) => ({ kind, since: 0, message: "" })),
  });
  alerting.configure(SETTINGS);
  await said.promise;
  assertEquals(kinds, ["pinned"]);
});
