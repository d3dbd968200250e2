/** Checks that the code of health checks and registries is imported only on use. */
import { assert, assertEquals } from "@std/assert";
import { imports, type SourceFile, sources } from "./source_files.ts";

/** Every thread that reads a configuration needs the keys of the registries. */
const KEYS =
  /^lib\/sources\/registries\/(\w+\/(mod|keys|config|servers)|common\/(host_template|mistakes))\.ts$/;

/** Tells whether a snapshot has a health check. */
const MARKER = "lib/app/health/check_marker.ts";

/** Commands other than `run` are themselves imported on use. */
const COMMANDS = /^lib\/app\/cli\/(?!run\/)\w+\/(?!flags\.ts)/;

/** The admin action of `ping`, and the search for a service that it shares with `explain`. */
const PING = /^lib\/app\/daemon\/(ping\/|find_service\.ts)/;

function isOptional(path: string): boolean {
  if (PING.test(path)) return true;
  return /^lib\/(app\/health|sources\/registries)\//.test(path) &&
    !KEYS.test(path) && path !== MARKER;
}

/** Returns the files that load with this one. `import { type A }` loads its module too. */
function loadedWith({ path, text }: SourceFile): string[] {
  const eager = text.replace(/\bimport\(|^(?:import|export) type\b/gm, "_");
  return imports({ path, text: eager }).map(({ to }) => to);
}

Deno.test("optional features: no other code loads health checks or registries with itself", () => {
  const files = sources("lib");
  assert(files.some(({ path }) => isOptional(path)));
  const eager = files.filter(({ path }) => !isOptional(path) && !COMMANDS.test(path))
    .flatMap((file) => loadedWith(file).filter(isOptional).map((to) => `${file.path} → ${to}`));
  assertEquals(eager, []);
});

Deno.test("optional features: their keys do not load zod into the main thread", () => {
  const loaded = new Set(["lib/app/kinds/sources.ts", "lib/app/kinds/sinks.ts"]);
  for (const path of loaded) {
    for (const to of loadedWith(sources(path)[0]!)) {
      assert(to !== "zod", `${path} imports zod`);
      if (to.startsWith("lib/")) loaded.add(to);
    }
  }
});

Deno.test("optional features: a sink, `check` and `validate` load the edge's tunnel only on use", () => {
  const loaded = new Set([
    "lib/app/daemon/daemon.ts",
    "lib/app/daemon/worker.ts",
    "lib/app/kinds/mcp/run.ts",
    "lib/app/kinds/mcp/diagnose.ts",
    "lib/app/cli/validate/validate.ts",
  ]);
  for (const path of loaded) {
    for (const to of loadedWith(sources(path)[0]!)) {
      assert(!/^lib\/sites\/tunnel\/(edge|transport)\//.test(to), `${path} imports ${to}`);
      if (/^lib\/.*\.ts$/.test(to)) loaded.add(to);
    }
  }
});

Deno.test("optional features: an edge loads no inbound stream, contact book or cluster client", () => {
  const optional =
    /^lib\/(sources\/receiver\/(stream\/receiver_stream|single\/contact)|kubernetes\/(replica\/replica|api\/))/;
  const loaded = new Set(["lib/app/daemon/daemon.ts"]);
  for (const path of loaded) {
    for (const to of loadedWith(sources(path)[0]!)) {
      assert(!optional.test(to), `${path} imports ${to}`);
      if (/^lib\/.*\.ts$/.test(to)) loaded.add(to);
    }
  }
  assert(loaded.has("lib/app/daemon/backends.ts"));
});

Deno.test("optional features: only the commands that handle certificates load the X.509 library", () => {
  const handling = /^lib\/app\/cli\/(certs\/|init\/|service\/|sites\/|(fleet|ping)\/cluster)/;
  const others = sources("lib/app/cli").map(({ path }) => path).filter((path) =>
    !handling.test(path)
  );
  const loaded = new Set(["main.ts", ...others]);
  for (const path of loaded) {
    for (const to of loadedWith(sources(path)[0]!)) {
      assert(to !== "lib/core/net/tls/sign.ts", `${path} imports ${to}`);
      if (/^lib\/.*\.ts$/.test(to)) loaded.add(to);
    }
  }
});
