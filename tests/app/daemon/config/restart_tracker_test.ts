import { assertEquals } from "@std/assert";
import { RestartTracker } from "../../../../lib/app/daemon/config/restart_tracker.ts";
import { Log } from "../../../../lib/base/log/log.ts";
import { SETTINGS } from "../../../core/snapshot/snapshots.ts";

function setup() {
  const lines: string[] = [];
  const log = new Log({
    level: "info",
    format: "text",
    sink: (line) => void lines.push(line.replace(/^\S+ /, "").replace(/ {2,}/g, " ").trimEnd()),
  });
  const tracker = new RestartTracker(log.logger("config"));
  tracker.applied(SETTINGS);
  return { needs: tracker, logged: () => lines.splice(0) };
}

Deno.test("restart tracker: logs each change once, and logs when it is reverted", () => {
  const { needs: tracker, logged: takeLines } = setup();
  const warning = "WARN config changing `admin` requires a restart";
  const first = { ...SETTINGS, admin: "127.0.0.1:1" };
  tracker.configured(first);
  assertEquals(takeLines(), [warning]);
  tracker.configured({ ...first, push: { ...first.push, guard: 0.9 } });
  assertEquals(takeLines(), []);
  tracker.configured({ ...first, admin: "127.0.0.1:2" });
  assertEquals(takeLines(), [warning]);
  tracker.configured(SETTINGS);
  assertEquals(takeLines(), [
    "INFO config `admin` is back to its startup value; no restart is needed for it",
  ]);
});

Deno.test("restart tracker: removing the admin listener requires a restart", () => {
  const { needs: tracker, logged: takeLines } = setup();
  const opened = { ...SETTINGS, admin: "127.0.0.1:1" };
  tracker.applied(opened);
  const { admin: _, ...without } = opened;
  tracker.configured(without);
  assertEquals(takeLines(), ["WARN config changing `admin` requires a restart"]);
});

Deno.test("restart tracker: `receive` requires a restart, but sinks, peers and pulls do not", () => {
  const { needs: tracker, logged: takeLines } = setup();
  const { address } = SETTINGS.listen[0]!;
  const dial = { address, headers: {} };
  tracker.configured({
    ...SETTINGS,
    include: ["other/"],
    peers: [{ match: {}, namespaces: [], labels: {}, wave: 1 }],
    sinks: [{ ...dial, name: "a", heartbeat: 1, collections: [], wave: 1 }],
    pull: [{ ...dial, url: `xds://${address}`, namespaces: [] }],
  });
  assertEquals(takeLines(), []);
  const receive = {
    address: "127.0.0.1:9901",
    insecure: false,
    from: [],
    tokens: {},
    merge: "refuse",
    collections: [],
  } as const;
  tracker.configured({ ...SETTINGS, receive });
  const warning = "WARN config changing `receive` requires a restart";
  assertEquals(takeLines(), [warning]);
  tracker.configured({
    ...SETTINGS,
    receive: { ...receive, from: [{ source: "a", namespaces: [] }] },
  });
  assertEquals(takeLines(), [], "`receive.from` applies without a restart");
  tracker.configured(SETTINGS);
  assertEquals(takeLines(), [
    "INFO config `receive` is back to its startup value; no restart is needed for it",
  ]);
});

Deno.test("restart tracker: only the limits on peer requests require a restart", () => {
  const { needs: tracker, logged: takeLines } = setup();
  const { limits } = SETTINGS;
  tracker.configured({ ...SETTINGS, limits: { ...limits, file: 1, streams: 1000 } });
  assertEquals(takeLines(), []);
  tracker.configured({ ...SETTINGS, limits: { ...limits, message: 1, names: 1 } });
  assertEquals(takeLines(), [
    "WARN config changing `limits.message` requires a restart",
    "WARN config changing `limits.names` requires a restart",
  ]);
});
