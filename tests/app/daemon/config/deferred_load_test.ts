import { assert, assertEquals, assertFalse } from "@std/assert";
import {
  haveSameValues,
  VariableRecorder,
} from "../../../../lib/core/config/settings/used_variables.ts";
import { waitForClients } from "../../../../lib/app/daemon/config/deferred_load.ts";
import { ConfigRecordStore, readConfigRecord } from "../../../../lib/core/store/config_record.ts";
import { disk } from "../../../../lib/core/store/file_system.ts";
import { FakeClock } from "../../../base/util/fake_clock.ts";
import { pinnace } from "../../cli/command.ts";
import { processLaunch } from "../../../program.ts";
import { fullTest } from "../../../scale.ts";
import { openStream, Peer, PEER_PROTOCOLS } from "../peer.ts";
import { quickLaunch, Running } from "../running.ts";

Deno.test("deferred load: starts when clients are quiet, and after 10 s at the latest", async () => {
  const cases = [
    { connectsAt: 0, busyUntil: 0, expected: 500 },
    { connectsAt: 0, busyUntil: 3000, expected: 3500 },
    { connectsAt: 0, busyUntil: Infinity, expected: 10_000 },
    { connectsAt: 2000, busyUntil: 4000, expected: 4500 },
    { connectsAt: Infinity, busyUntil: 0, expected: 3000 },
  ];
  for (const { connectsAt, busyUntil, expected } of cases) {
    const clock = new FakeClock();
    const start = clock.now();
    const elapsed = () => clock.now() - start;
    const { signal } = new AbortController();
    const clients = {
      get connections() {
        return elapsed() >= connectsAt ? 1 : 0;
      },
      get isBusy() {
        return elapsed() >= connectsAt && elapsed() <= busyUntil;
      },
    };
    const waited = waitForClients(clients, clock, signal).then(elapsed);
    await clock.advance(20_000);
    assertEquals(await waited, expected);
  }
});

Deno.test("deferred load: only the variables that were read count, also unset ones", () => {
  const from = (values) => (name) => values[name];
  const recorder = new VariableRecorder(from({ A: "secret" }));
  assertEquals([recorder.read("A"), recorder.read("B")], ["secret", undefined]);
  const used = recorder.used();
  assert(haveSameValues(used, from({ A: "secret", C: "other" })));
  for (const values of [{}, { A: "new" }, { A: "secret", B: "" }, { B: "secret" }]) {
    assertFalse(haveSameValues(used, from(values)));
  }
  for (let at = 0; at < 1000; at++) recorder.read(`VARIABLE_${at}`);
  assertEquals(recorder.used(), undefined);
});

const configWith = (address) =>
  `services: [{ name: web, ports: [80/HTTP], endpoints: ["${address}"] }]\n`;

function launchWith(BACKEND) {
  const launch = processLaunch();
  return { ...launch, env: { ...launch.env, BACKEND } };
}

/** Returns whether the next start defers its load. */
async function restart(edge, whileStopped = () => {}) {
  await edge.end("SIGTERM");
  await whileStopped();
  await edge.run();
  await edge.logged(/snapshots are kept/);
  return edge.process.text.some((line) => line.includes("serving clients before loading"));
}

/** Returns a stream without a request, which keeps the load waiting until an edit. */
async function restartDeferred(edge) {
  await edge.end("SIGTERM");
  await edge.run();
  const silent = await openStream(edge.address, PEER_PROTOCOLS.sotw.path);
  await edge.logged(/serving clients before loading/);
  return silent;
}

async function expectBackend(edge, address) {
  using peer = await Peer.open(edge.address, PEER_PROTOCOLS.sotw);
  await peer.holds({ "default/web": [address] });
}

fullTest("deferred load: needs the same files, variables and release", async () => {
  await using edge = await Running.start(launchWith("127.0.0.1"), configWith("${BACKEND}"));
  assertEquals((await pinnace("probe", edge.address, "--as", "envoy")).code, 0);
  assert(await restart(edge));

  edge.launcher = launchWith("127.0.0.2");
  assertFalse(await restart(edge));
  await expectBackend(edge, "127.0.0.2");

  assertFalse(await restart(edge, () => edge.write(configWith("127.0.0.3"))));

  const setRelease = async () => {
    const record = await readConfigRecord(edge.store, disk);
    const id = JSON.stringify({ ...record, loaded: { ...record.loaded, release: "0.0.1" } });
    const { signal } = new AbortController();
    await new ConfigRecordStore(edge.store, disk, () => Promise.resolve()).save({ id }, { signal });
  };
  assertFalse(await restart(edge, setRelease));

  const silent = await restartDeferred(edge);
  await edge.write(configWith("127.0.0.4"));
  await expectBackend(edge, "127.0.0.4");
  silent.end();
});

/** Runs `edit` while the load is deferred. The file ends with the address of the backend. */
async function whileDeferred(edit) {
  const config = "services:\n- name: web\n  ports: [80/HTTP]\n  endpoints:\n  - 127.0.0.12\n";
  await using edge = await Running.start(quickLaunch(), config);
  assertEquals((await pinnace("probe", edge.address, "--as", "envoy")).code, 0);
  const silent = await restartDeferred(edge);
  await edit(edge, await Deno.readTextFile(edge.config));
  await expectBackend(edge, "127.0.0.12");
  silent.end();
}

Deno.test("deferred load: a file that is truncated meanwhile keeps its content", () =>
  whileDeferred(async (edge, text) => {
    await Deno.writeTextFile(edge.config, text.slice(0, -2));
    await edge.logged(/file looks truncated/);
  }));

Deno.test("deferred load: a port that is edited meanwhile waits for a restart", () =>
  whileDeferred(async (edge, text) => {
    using busy = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const address = `127.0.0.1:${busy.addr.port}`;
    await Deno.writeTextFile(edge.config, text.replace(edge.address, address));
    await edge.logged(/changing `listen` requires a restart/);
  }));
