import { assertEquals } from "@std/assert";
import { Alerting } from "../../../lib/app/daemon/alerting.ts";
import { Log } from "../../../lib/base/log/log.ts";
import { SETTINGS } from "../../core/snapshot/snapshots.ts";

Deno.test("alerting: does not log alerts that were already logged at their origin", async () => {
  const kinds: string[] = [];
  const logged = Promise.withResolvers<void>();
  const sink = (line: string) => {
    kinds.push(JSON.parse(line).kind);
    logged.resolve();
  };
  await using alerting = new Alerting({
    log: new Log({ level: "debug", format: "json", sink }),
    folder: "/",
    alerts: () =>
      (["refused", "held", "pinned"] as const).map((kind) => ({ kind, since: 0, message: "" })),
  });
  alerting.configure(SETTINGS);
  await logged.promise;
  assertEquals(kinds, ["pinned"]);
});
