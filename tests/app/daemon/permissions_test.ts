/**
 * Tests that every Deno permission is needed, and that file access can be limited to a few paths.
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { fileURLToPath } from "node:url";
import { PERMISSIONS } from "../../../packaging/runtime_flags.js";
import { freePort } from "../../interop/lib/ports.ts";
import { Process } from "../../interop/lib/process.ts";
import { folder } from "../cli/command.ts";
import { fullTest } from "../../scale.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** Starts Pinnace with these Deno flags in a temporary folder with a configuration and a store. */
async function start(flags: (place: string) => readonly string[]) {
  const port = freePort();
  await using stack = new AsyncDisposableStack();
  const dir = stack.use(
    await folder({
      "pinnace.yaml": `listen: ["127.0.0.1:${port}"]\nadmin: false\n` +
        "services:\n  - name: orders\n    ports: [443/GRPC]\n    endpoints: [192.0.2.1]\n",
    }),
  );
  await Deno.mkdir(`${dir.path}/store`);
  const own = ["--config", `${dir.path}/pinnace.yaml`, "--store", `${dir.path}/store`];
  const process = stack.use(
    Process.start({
      name: "pinnace",
      command: Deno.execPath(),
      args: ["run", "--no-prompt", ...flags(dir.path), `${ROOT}main.ts`, ...own],
      cwd: dir.path,
    }),
  );
  const all = stack.move();
  const asyncDispose = () => all.disposeAsync();
  return { process, dir, [Symbol.asyncDispose]: asyncDispose };
}

/** Returns the log once the process is serving or has exited. */
async function settled(process: Process): Promise<string> {
  await process.expect("the process serves or exits", () => {
    return process.ended !== undefined || process.text.some((line) => /serving MCP/.test(line));
  });
  return process.text.join("\n");
}

fullTest("permissions: a server requires each one but that to run programs", async (t) => {
  const without: Readonly<Record<string, RegExp>> = {
    "--allow-net": /Requires net access/,
    "--allow-read": /Requires read access/,
    "--allow-write": /Requires write access.*kept in memory only/,
    "--allow-env": /Requires env access/,
    "--allow-sys=hostname": /Requires sys access to "hostname"/,
  };
  const allowed = PERMISSIONS.filter((flag) => flag.startsWith("--allow-"));
  assertEquals([...Object.keys(without), "--allow-run"].sort(), [...allowed].sort());
  for (const [flag, expected] of Object.entries(without)) {
    await t.step(`without ${flag}`, async () => {
      await using started = await start(() => PERMISSIONS.filter((one) => one !== flag));
      assertMatch(await settled(started.process), expected);
    });
  }
});

fullTest("permissions: a server cannot run programs, from before its first worker", async () => {
  const preload = ["--preload", `${ROOT}tests/app/daemon/run_attempts.ts`];
  await using started = await start(() => [...PERMISSIONS, ...preload]);
  const { process } = started;
  assertStringIncludes(await settled(process), "serving MCP and ADS");
  await process.expect("each thread has tried", () => process.objects.length >= 3);
  assertEquals(process.objects, [
    { thread: "launch", outcome: "ran" },
    { thread: "main", outcome: "NotCapable" },
    { thread: "worker", outcome: "NotCapable" },
  ]);
});

fullTest("permissions: file access can be limited to the program, config and store", async () => {
  await using started = await start((place) => [
    ...["--deny-import", "--allow-net", "--allow-env", "--allow-sys=hostname"],
    `--allow-read=${ROOT},${place},/etc/ssl/certs`,
    `--allow-write=${place}/store`,
  ]);
  const text = await settled(started.process);
  assertStringIncludes(text, "serving MCP and ADS");
  assertStringIncludes(text, "snapshots are kept");
  // The port opens while the first snapshot is being saved.
  await started.process.expect("one snapshot is stored", () => {
    const stored = [...Deno.readDirSync(`${started.dir.path}/store/snapshots`)];
    return stored.length === 1 && stored[0]!.name.endsWith(".snapshot");
  });
  const log = started.process.text.join("\n");
  assert(!/Requires|NotCapable/.test(log), log);
});
