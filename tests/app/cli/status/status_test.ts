import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { AdminServer } from "../../../../lib/app/admin/http.ts";
import { openAdmin } from "../../admin/listening.ts";
import { type Status, statusSchema } from "../../../../lib/app/admin/status_schema.ts";
import { type StatusOptions, statusUntil } from "../../../../lib/app/cli/status/status.ts";
import { until } from "../../../interop/lib/wait.ts";
import { NO_ROLLOUT, status } from "../../admin/statuses.ts";
import { folder, pinnace, startPinnace } from "../command.ts";
import { RecordingScreen } from "../probe/probed_server.ts";
import { stub } from "../../../stub.ts";
import { fullTest } from "../../../scale.ts";

const TOKEN = "t".repeat(64);

/** Opens an admin listener that reports the status returned by `shown`. */
function admin(shown: () => Status, host = "127.0.0.1", port = 0): Promise<AdminServer> {
  return openAdmin({
    host,
    port,
    token: { kind: "token", text: TOKEN },
    sources: {
      rollout: NO_ROLLOUT,
      health: () => ({ ok: true }),
      ready: () => ({ ok: true }),
      metrics: () => Promise.resolve(""),
      status: shown,
      events: () => [],
      consumers: () => [],
      snapshots: () => Promise.resolve([]),
      published: () => undefined,
      confirm: () => ({ ok: true }),
      forget: (name) => Promise.resolve({ ok: true, message: name }),
    },
  });
}

/** Starts the status command without waiting for it. */
function start(options: Partial<StatusOptions>, out = new RecordingScreen()) {
  const err = new RecordingScreen();
  const controller = new AbortController();
  const all: StatusOptions = { format: "text", watch: false, verbose: false, ...options };
  const code = statusUntil(all, { out, err }, controller.signal);
  return { out, err, controller, code };
}

Deno.test("status: prints a table, or JSON that matches the schema", async () => {
  await using server = await admin(status);
  const table = start({ admin: server.address, verbose: true });
  assertEquals([await table.code, table.err.text], [0, ""]);
  assertMatch(table.out.text, /^edge-1 .*\nsnapshot [^]*\nPEERS\nADDRESS /);
  const json = start({ admin: server.address, format: "json" });
  assertEquals(await json.code, 0);
  assertEquals(statusSchema.parse(JSON.parse(json.out.text)), status());
});

Deno.test("status: exits 1 for an unreachable, incompatible or invalid address", async () => {
  using gone = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const address = `127.0.0.1:${gone.addr.port}`;
  gone.close();
  const unreachable = start({ admin: address });
  assertEquals([await unreachable.code, unreachable.out.text], [1, ""]);
  assertStringIncludes(unreachable.err.text, `error: cannot reach Pinnace at ${address}: `);
  await using other = await admin(() => ({ version: "9" }) as Status);
  const another = start({ admin: other.address });
  assertEquals(await another.code, 1);
  assertStringIncludes(another.err.text, "not a compatible Pinnace version");
  const wrong = start({ admin: "localhost" });
  assertEquals(
    [await wrong.code, wrong.err.text],
    [1, 'error: invalid address "localhost": expected host:port, such as 127.0.0.1:15014\n'],
  );
});

Deno.test("status: reads the token for a non-loopback listener from a file or the store", async () => {
  await using dir = await folder({ "admin.token": `${TOKEN}\n`, "other": "no" });
  await using server = await admin(status, "0.0.0.0");
  const at = `127.0.0.1:${server.address.split(":").at(-1)}`;
  for (const where of [{ tokenFile: `${dir.path}/admin.token` }, { store: dir.path }]) {
    assertEquals(await start({ admin: at, ...where }).code, 0);
  }
  const without = start({ admin: at });
  assertEquals(await without.code, 1);
  assertMatch(without.err.text, /send `authorization.*use --store or --token-file/);
  const missing = start({ admin: at, tokenFile: `${dir.path}/nope` });
  assertEquals(await missing.code, 1);
  assertMatch(missing.err.text, /nope does not exist/);
});

Deno.test("status --watch: redraws in place, fits the terminal and restores it", async () => {
  let shown = status();
  await using server = await admin(() => shown);
  const screen = new RecordingScreen({ isTerminal: true, columns: 60, rows: 8 });
  const { out, controller, code } = start({ admin: server.address, watch: true }, screen);
  await until("the first frame", () => out.text.includes("more lines"));
  assert(out.text.startsWith("\x1b[?1049h\x1b[?25l\x1b[H"), JSON.stringify(out.text));
  shown = { ...shown, instance: "edge-2" };
  await until("the next frame", () => out.text.includes("\x1b[H\x1b[Kedge-2"));
  controller.abort();
  assertEquals(await code, 0);
  assert(out.text.endsWith("\x1b[?25h\x1b[?1049l"), JSON.stringify(out.text));
  const frames = out.text.split("\x1b[H").slice(1);
  for (const frame of frames) {
    const lines = frame.split("\x1b[J")[0]!.split("\n");
    // Section heights depend on elapsed times, so a row may stay empty.
    assert(lines.length <= 8, `${lines.length} lines`);
    for (const line of lines) assert(line.replace("\x1b[K", "").length <= 60, line);
  }
});

Deno.test("status --watch: shows every section on a small terminal with many peers", async () => {
  const [peer] = status().peers;
  const peers = Array.from({ length: 200 }, (_, key) => ({ ...peer!, key }));
  await using server = await admin(() => ({ ...status(), peers }));
  const screen = new RecordingScreen({ isTerminal: true, columns: 80, rows: 28 });
  const options = { admin: server.address, watch: true, verbose: true };
  const { out, controller, code } = start(options, screen);
  await until("the first frame", () => out.text.includes("CHANGES"));
  for (const title of ["PEERS  … 199 more", "SINKS", "SOURCES"]) {
    assertStringIncludes(out.text, title);
  }
  controller.abort();
  assertEquals(await code, 0);
});

fullTest("status --watch: without a terminal, prints only meaningful changes", async () => {
  let shown = status();
  let polls = 0;
  await using server = await admin(() => {
    polls++;
    const [peer] = shown.peers;
    const [sink] = shown.sinks;
    const state = polls % 2 === 0 ? "dialling" : "waiting";
    const links = sink!.links.slice(1).map((
      link,
    ) => ({ ...link, state, attempts: polls } as const));
    return {
      ...shown,
      peers: [{ ...peer!, bytesSent: polls, oldestUnackedMs: polls }],
      sinks: [{ ...sink!, links }],
    };
  });
  const { out, controller, code } = start({ admin: server.address, watch: true });
  await until("three polls", () => polls >= 3);
  assertEquals(out.text.match(/^edge-1/gm)?.length, 1);
  shown = { ...shown, instance: "edge-2" };
  await until("the change", () => /^edge-2/m.test(out.text));
  controller.abort();
  assertEquals(await code, 0);
  assert(!out.text.includes("\x1b"));
});

Deno.test("status --watch: reports an outage and recovers", async () => {
  const server = await admin(status);
  const { address } = server;
  const { out, controller, code } = start({
    admin: address,
    watch: true,
    format: "json",
  });
  await until("the first status", () => out.text.includes("\n"));
  await server[Symbol.asyncDispose]();
  await until(
    "the outage is reported",
    () => out.text.includes('{"error":"cannot reach Pinnace at'),
  );
  await using _ = await admin(status, "127.0.0.1", Number(address.split(":")[1]));
  await until("the status after the outage", () => out.text.trim().split("\n").length >= 3);
  controller.abort();
  assertEquals(await code, 0);
  for (const line of out.text.trim().split("\n")) JSON.parse(line);
});

Deno.test("status --watch: exits when its output is closed", async () => {
  let shown = status();
  await using server = await admin(() => shown);
  for (const format of ["text", "json"] as const) {
    const { out, err, code } = start({ admin: server.address, watch: true, format });
    await until("the first status", () => out.text.includes("\n"));
    out.closeReader();
    shown = { ...shown, instance: `${shown.instance}-again` };
    assertEquals([await code, err.text], [0, ""]);
  }
});

fullTest("status --watch: the process exits 0 on a broken pipe", async () => {
  let shown = status();
  await using server = await admin(() => shown);
  const process = startPinnace("status", "--watch", "--admin", server.address);
  const reader = process.stdout.getReader();
  await reader.read();
  await reader.cancel();
  shown = { ...shown, instance: "edge-2" };
  const late = setTimeout(() => process.kill(), 30_000);
  const { code, signal } = await process.status;
  clearTimeout(late);
  assertEquals([code, signal], [0, null]);
});

Deno.test("status: stops waiting for a response when interrupted", async () => {
  using _noTimeout = stub(AbortSignal, "timeout", () => new AbortController().signal);
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const accepted = silent.accept();
  const { controller, code } = start({
    admin: `127.0.0.1:${silent.addr.port}`,
    watch: true,
  });
  using _ = await accepted;
  let exitCode;
  code.then((value) => exitCode = value);
  controller.abort();
  await until("the command exits", () => exitCode !== undefined);
  assertEquals(exitCode, 1);
});

Deno.test("snapshots list: shows held local and source updates, with names escaped", async () => {
  const shown = status();
  const [edge] = shown.sources;
  await using server = await admin(() => ({
    ...shown,
    sources: [{ ...edge!, name: "edge\x1b[2J" }],
  }));
  const { code, stdout } = await pinnace("snapshots", "list", "--admin", server.address);
  assertEquals(
    [code, stdout.split("\n")],
    [0, [
      `${shown.rollout.waves[0]!.snapshot}  not in the history  wave 1 (settled)`,
      "held  needs confirmation: it would remove too much",
      "h1  needs confirmation (edge\\u{1b}[2J): it would remove too much",
      "",
    ]],
  );
});
