import { assert, assertEquals, assertMatch } from "@std/assert";
import { existsSync } from "node:fs";
import { PERMISSIONS, V8_FLAGS } from "../../../packaging/runtime_flags.js";
import {
  binaryName,
  bundleForBinary,
  checkStart,
  compile,
  ENTRY,
} from "../../../scripts/compile.ts";
import { freePort } from "../../interop/lib/ports.ts";
import { folder } from "./command.ts";
import { readEmbedded } from "../daemon/embedded.ts";
import { smoke } from "./smoke.ts";
import { fullTest } from "../../scale.ts";

const ROOT = new URL("../../../", import.meta.url);

/** Deno flags that rule out any module other than the bundle. */
const ISOLATION_FLAGS = ["--no-config", "--no-lock", "--no-remote", "--no-npm", "--cached-only"];

fullTest("binary: the bundle is self-contained and is all that gets compiled", async (t) => {
  await using dir = await folder({});
  const place = `${dir.path}/bundle`;
  const bundled = `${place}/${ENTRY}`;
  const built = await bundleForBinary(place);
  assert(built.ok, built.output);
  const parts = new Map(
    Array.from(
      Deno.readDirSync(place),
      ({ name }) => [name, Deno.readTextFileSync(`${place}/${name}`)],
    ),
  );
  const program = [...parts.values()].join("\n");

  await t.step("the bundle contains the program, worker and descriptors, but no test code", () => {
    const modules = [...program.matchAll(/^\/\/ (\S+\.[cm]?[jt]s)$/gm)].map(([, name]) => name!);
    for (const name of ["main.ts", "lib/core/config/worker/worker.ts", "proto/descriptor.ts"]) {
      assert(modules.includes(name), `${name} is missing from the bundle`);
    }
    const known =
      /^(main\.ts|lib\/|proto\/(?:descriptor|envoy_types)\.ts$|packaging\/runtime_flags\.js$|vendor\/std_log\/|npm:)/;
    assertEquals(modules.filter((name) => !known.test(name)), []);
    assertEquals(modules.filter((name) => /^npm:(fast-check|[^/]*assert)/.test(name)), []);
    assertEquals(program.match(/from "node:(assert|test)[^"]*"/g), null);
    const imported = [...program.matchAll(/^import .* from "([^"]+)";$/gm)].map(([, of]) => of!);
    assert(imported.length > 5);
    assertEquals(imported.filter((of) => !of.startsWith("node:")), []);
    // The bundle's `require` knows only built-in modules.
    assertEquals(program.match(/\b__require\((?!\s*"node:|\) \{)[^)]*\)/g), null);
  });

  await t.step("the bundle passes the smoke test offline, from an empty folder", async () => {
    await smoke({
      command: Deno.execPath(),
      args: ["run", "--no-prompt", ...ISOLATION_FLAGS, V8_FLAGS, ...PERMISSIONS, bundled],
      cwd: dir.path,
      env: { DENO_DIR: `${dir.path}/cache` },
    });
  });

  await t.step("the binary embeds only the bundle, with minimal permissions", async () => {
    const binary = `${dir.path}/pinnace`;
    // Deno stands in for the denort download. The embedded data is the same.
    const compiled = await compile(bundled, binary, {
      env: { ...Deno.env.toObject(), DENORT_BIN: Deno.execPath() },
    });
    assert(compiled.ok, compiled.output);
    const runtime = (await Deno.stat(Deno.execPath())).size;
    const { files, permissions, codeCacheKey } = await readEmbedded(binary, runtime);
    assertEquals(codeCacheKey, null);
    assert(files.has(ENTRY));
    for (const [name, text] of files) {
      assert(parts.get(name) === text, `${name} is embedded unchanged`);
      const needed = parts.keys().filter((part) => text.includes(`"./${part}"`));
      assertEquals([...needed.filter((part) => !files.has(part))], [], `imports of ${name}`);
    }
    const allowed = Object.entries(permissions)
      .filter(([name, value]) => name.startsWith("allow_") && value !== null);
    assertEquals(Object.fromEntries(allowed.filter(([name]) => name !== "allow_import")), {
      allow_env: [],
      allow_net: [],
      allow_read: [],
      allow_run: [],
      allow_write: [],
      allow_sys: ["hostname"],
    });
    assertEquals([permissions["deny_import"], permissions["prompt"]], [[], false]);
  });

  await t.step("a binary that does not start is reported and deleted", async () => {
    const binary = `${dir.path}/pinnace`; // the stand-in makes it a copy of Deno
    const { ok, output } = await checkStart(binary);
    assertEquals([ok, existsSync(binary)], [false, false]);
    assertMatch(output, /^the binary does not start \(--version gave: deno /);
    await Deno.writeTextFile(binary, "not executable");
    assertEquals((await checkStart(binary)).ok, false);
  });
});

Deno.test("binary: has the extension .exe on Windows only", () => {
  assertEquals(["x86_64-pc-windows-msvc", "aarch64-apple-darwin"].map(binaryName), [
    "pinnace.exe",
    "pinnace",
  ]);
});

fullTest("binary: exits 1 with a one-line error if DENORT_BIN is not a file", async () => {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "compile"],
    cwd: ROOT,
    env: { DENORT_BIN: "/nowhere/denort" },
    stdin: "null",
  }).output();
  const text = new TextDecoder();
  assertEquals([code, text.decode(stdout)], [1, ""]);
  assertMatch(text.decode(stderr), /^cannot use DENORT_BIN=\/nowhere\/denort .* denort [\d.]+\n$/);
});

fullTest(
  "binary: an unavailable runtime gives a one-line error that mentions DENORT_BIN",
  async () => {
    await using dir = await folder({ "tiny.js": "console.log(1);", "denort": "not a program" });
    const [tiny, to] = [`${dir.path}/tiny.js`, `${dir.path}/tiny`];
    const proxy = `http://127.0.0.1:${freePort()}`; // nothing listens on this port
    const { DENORT_BIN: _, ...env } = Deno.env.toObject();
    const offline = { DENO_DIR: `${dir.path}/cache`, HTTPS_PROXY: proxy, https_proxy: proxy };
    const withoutRuntime = await compile(tiny, to, { env: { ...env, ...offline } });
    const version = Deno.version.deno.replaceAll(".", "\\.");
    assertEquals(withoutRuntime.ok, false);
    assertMatch(
      withoutRuntime.output,
      new RegExp(`^cannot download denort ${version} \\(.+\\); set DENORT_BIN to a local .*\\n$`),
    );
    const junk = await compile(tiny, to, { env: { ...env, DENORT_BIN: `${dir.path}/denort` } });
    assertEquals(junk.ok, false);
    assertMatch(junk.output, /^cannot use DENORT_BIN=.*\/denort \(.+\); .*\n$/);
  },
);
