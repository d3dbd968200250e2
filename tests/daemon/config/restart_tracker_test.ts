import { assertEquals } from "@std/assert";
import { RestartTracker } from "../../../lib/daemon/config/restart_tracker.ts";
import { Log } from "../../../lib/log/log.ts";
import { SETTINGS } from "../../snapshot/snapshots.ts";

function bench() {
  const lines: string[] = [];
  const log = new Log({
    level: "info",
    format: "text",
    sink: (line) => void lines.push(line.replace(/^\S+ /, "").replace(/ {2,}/g, " ").trimEnd()),
  });
  const needs = new RestartTracker(log.logger("config"));
  needs.applied(SETTINGS);
  return { needs, said: () => lines.splice(0) };
}

Deno.test("restart tracker: logs each change once, and logs when it is reverted", () => {
  const { needs, said } = bench();
  const warning = "WARN config changing `admin` requires a restart";
  const first = { ...SETTINGS, admin: "127.0.0.1:1" };
  needs.configured(first);
  assertEquals(said(), [warning]);
  needs.configured({ ...first, push: { ...first.push, guard: 0.9 } });
  assertEquals(said(), []);
  needs.configured({ ...first, admin: "127.0.0.1:2" });
  assertEquals(said(), [warning]);
  needs.configured(SETTINGS);
  assertEquals(said(), [
    "INFO config `admin` is back to its startup value; no restart is needed for it",
  ]);
});

Deno.test("restart tracker: removing the admin listener requires a restart", () => {
  const { needs, said } = bench();
  const opened = { ...SETTINGS, admin: "127.0.0.1:1" };
  needs.applied(opened);
  const { admin: _, ...without } = opened;
  needs.configured(without);
  assertEquals(said(), ["WARN config changing `admin` requires a restart"]);
});

Deno.test("restart tracker: `receive` requires a restart, but sinks, peers and pulls do not", () => {
  const { needs, said } = bench();
  const { address } = SETTINGS.listen[0]!;
  const dial = { address, headers: {} };
  needs.configured({
    ...SETTINGS,
    include: ["other/"],
    peers: [{ match: {}, namespaces: [], labels: {}, wave: 1 }],
    sinks: [{ ...dial, name: "a", heartbeat: 1, collections: [], wave: 1 }],
    pull: [{ ...dial, url: `xds://${address}`, namespaces: [] }],
  });
  assertEquals(said(), []);
  const receive = {
    address: "127.0.0.1:9901",
    insecure: false,
    from: [],
    tokens: {},
    merge: "refuse",
    collections: [],
  } as const;
  needs.configured({ ...SETTINGS, receive });
  const warning = "WARN config changing `receive` requires a restart";
  assertEquals(said(), [warning]);
  needs.configured({
    ...SETTINGS,
    receive: { ...receive, from: [{ source: "a", namespaces: [] }] },
  });
  assertEquals(said(), [], "`receive.from` applies without a restart");
  needs.configured(SETTINGS);
  assertEquals(said(), [
    "INFO config `receive` is back to its startup value; no restart is needed for it",
  ]);
});

Deno.test("restart tracker: only the limits on peer requests require a restart", () => {
  const { needs, said } = bench();
  const { limits } = SETTINGS;
  needs.configured({ ...SETTINGS, limits: { ...limits, file: 1, streams: 1000 } });
  assertEquals(said(), []);
  needs.configured({ ...SETTINGS, limits: { ...limits, message: 1, names: 1 } });
  assertEquals(said(), [
    "WARN config changing `limits.message` requires a restart",
    "WARN config changing `limits.names` requires a restart",
  ]);
});
