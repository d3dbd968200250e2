import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { AdminServer } from "../../../../lib/app/admin/http.ts";
import { openAdmin } from "../../admin/listening.ts";
import { diff, type DiffOptions } from "../../../../lib/app/cli/diff/diff.ts";
import { type DiffReport, diffSchema } from "../../../../lib/app/cli/diff/report.ts";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../../lib/base/model/kind.ts";
import { applyChanges } from "../../../../lib/core/snapshot/apply.ts";
import { Collection } from "../../../../lib/core/snapshot/collection.ts";
import { encodeSnapshot } from "../../../../lib/core/store/snapshot_file.ts";
import {
  emptySnapshot,
  makeSnapshot,
  ORIGINS_ANY_TYPE,
  type Snapshot,
} from "../../../../lib/core/snapshot/snapshot.ts";
import { diffJsonSchema } from "../../../../scripts/status_schema.ts";
import { NO_ROLLOUT, status } from "../../admin/statuses.ts";
import { resource } from "../../../core/snapshot/snapshots.ts";
import { folder, pinnace } from "../command.ts";
import { run as runOnTexts } from "./two_files.ts";
import { RecordingScreen } from "../probe/probed_server.ts";

const OLD = `services:
  - name: orders
    ports: ["50051/GRPC"]
    endpoints:
      - { address: 192.0.2.1, labels: { version: v1 } }
      - { address: 192.0.2.2, labels: { version: v2 } }
    split: { v1: 80, v2: 20 }
  - name: old
    ports: ["80/HTTP"]
    endpoints: [192.0.2.3]
`;

const NEW = OLD.replace("v1: 80, v2: 20", "v1: 50, v2: 50").replace("name: old", "name: new");

async function run(old: string, now: string, options: Partial<DiffOptions> = {}) {
  const [out, err] = [new RecordingScreen(), new RecordingScreen()];
  const code = await diff({ format: "text", ...options, old, new: now }, { out, err });
  return { code, out: out.text, err: err.text };
}

async function report(old: string, now: string): Promise<DiffReport> {
  return diffSchema.parse(JSON.parse((await run(old, now, { format: "json" })).out));
}

/** Returns the snapshot that Pinnace would publish for this configuration. */
function published(config: string): Snapshot {
  const { result: { changes, settings } } = readConfig(config);
  return applyChanges(emptySnapshot(settings!), changes, settings!, { full: true });
}

/** Opens an admin listener that reports this snapshot as published. */
function running(snapshot: Snapshot | undefined): Promise<AdminServer> {
  return openAdmin({
    host: "127.0.0.1",
    port: 0,
    token: { kind: "none", reason: "nobody needs it" },
    sources: {
      rollout: NO_ROLLOUT,
      health: () => ({ ok: true }),
      ready: () => ({ ok: true }),
      metrics: () => Promise.resolve(""),
      status,
      events: () => [],
      published: () => snapshot && { snapshot, instance: "edge" },
      snapshots: () => Promise.resolve([]),
      confirm: () => ({ ok: true }),
      forget: (name) => Promise.resolve({ ok: true, message: name }),
    },
  });
}

async function store(path: string, snapshot: Snapshot, sequence: number): Promise<string> {
  await Deno.mkdir(`${path}/snapshots`, { recursive: true });
  const name = `${String(sequence).padStart(12, "0")}-${snapshot.id}.snapshot`;
  const pieces = [...encodeSnapshot(snapshot, { sequence, savedAt: 0 })];
  await Deno.writeFile(
    `${path}/snapshots/${name}`,
    new Uint8Array(await new Blob(pieces as Uint8Array<ArrayBuffer>[]).arrayBuffer()),
  );
  return `${path}/snapshots/${name}`;
}

Deno.test("diff: --verbose and JSON show the objects with fields and sizes", async () => {
  await using dir = await folder({ "a.yaml": OLD, "b.yaml": NEW });
  const { code, out, err } = await run(`${dir.path}/a.yaml`, `${dir.path}/b.yaml`, {
    verbose: true,
  });
  assertEquals([code, err], [1, ""]);
  assertMatch(out, /^- ServiceEntry default\/old {2}\d+ bytes$/m);
  assertMatch(out, /^\+ ServiceEntry default\/new {2}\d+ bytes$/m);
  assertStringIncludes(out, "\n    spec.http[0].route[0].weight: 80 → 50\n");
  assertMatch(out, /^VirtualService +1 +\d+ +\+0 ~1 -0$/m);
  assertMatch(out, /^DestinationRule +1 +\d+ +none$/m);
  const { collections, total, equal } = await report(`${dir.path}/a.yaml`, `${dir.path}/b.yaml`);
  assertEquals([equal, total.new.objects], [false, 4]);
  const [entries, virtuals] = collections;
  const sizes = [entries!.old.bytes, entries!.new.bytes].map((all, i) =>
    all - (i === 0 ? entries!.removed : entries!.added)[0]!.bytes
  );
  assertEquals(sizes[0], sizes[1], "unchanged objects have the same size on both sides");
  assertEquals(virtuals!.changed[0]!.fields, [
    { path: "spec.http[0].route[0].weight", old: 80, new: 50 },
    { path: "spec.http[0].route[1].weight", old: 20, new: 50 },
  ]);
});

Deno.test("diff: counts services, and starts with what callers lose", async () => {
  await using dir = await folder({ "a.yaml": OLD, "b.yaml": `${NEW}    timeout: 1500ms\n` });
  const { out } = await run(`${dir.path}/a.yaml`, `${dir.path}/b.yaml`);
  assertEquals(out.split("\n").slice(3), [
    "1 service added, 1 changed, 1 removed",
    "",
    "- default/old     pods can no longer call old.default.svc.cluster.local",
    "+ default/new     80/HTTP at 192.0.2.3",
    "+                 timeout: 1.5s",
    "~ default/orders  split: v1 80 → 50, v2 20 → 50",
    "",
  ]);
});

Deno.test("diff: shows the keys that no object has, also for an instance", async () => {
  await using dir = await folder({ "a.yaml": OLD });
  await using other = await folder({ "b.yaml": `${OLD}    aliases: [b]\n    minHealthy: 50%\n` });
  await using server = await running(published(`${other.path}/b.yaml`));
  for (const side of [`${other.path}/b.yaml`, `http://${server.address}`]) {
    const { code, out } = await run(`${dir.path}/a.yaml`, side);
    assertMatch(out, /\n\n~ default\/old {2}minHealthy: unset → 50%\n~ +aliases: unset → b\n$/);
    assertEquals(code, 1);
  }
  const { settings } = await report(`${dir.path}/a.yaml`, `${other.path}/b.yaml`);
  assertEquals(settings!.map((one) => one.new), [["b"], 0.5]);
});

Deno.test("diff: a renamed service keeps its callers, and a manifest shows its fields", async () => {
  const file = (
    name: string,
    timeout: string,
  ) => `services: [{ name: ${name}, hosts: [a.example], ports: [80/HTTP], endpoints: [192.0.2.1] }]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: a }
spec:
  hosts: [a.example]
  http: [{ timeout: ${timeout}, route: [{ destination: { host: a.example } }] }]`;
  const renamed = await runOnTexts(file("a", "1s"), file("b", "1s"));
  assertStringIncludes(renamed.stdout, "- default/a  calls to a.example go to default/b\n");
  const { stdout } = await runOnTexts(file("a", "1s"), file("a", "2s"));
  assertMatch(
    stdout,
    /\n1 object changed\n\n~ VirtualService default\/a\n +spec.http.*"1s" → "2s"/,
  );
});

Deno.test("diff: shows a changed health check of a file, a store and an instance", async () => {
  const checked = (path: string, token: string): string =>
    `${OLD}    healthCheck: { http: ${path}, headers: { x-tenant: ${token} } }\n`;
  await using dir = await folder({ "a.yaml": checked("/a", "secret1") });
  await using other = await folder({ "b.yaml": checked("/b", "secret2"), "none.yaml": OLD });
  const snapshot = published(`${dir.path}/a.yaml`);
  await using server = await running(snapshot);
  const stored = await store(`${dir.path}/data`, snapshot, 1);
  for (const side of [`${dir.path}/a.yaml`, stored, `http://${server.address}`]) {
    const { code, out } = await run(side, `${other.path}/b.yaml`);
    assertEquals([code, out.includes("secret"), out.includes("no differences")], [1, false, false]);
    assertStringIncludes(out, "~ default/old  healthCheck.http: /a → /b\n");
    assertMatch(out, /healthCheck.headers.*x-tenant: \(hidden/);
    assertMatch((await run(side, `${other.path}/none.yaml`)).out, /healthCheck: .* → unset/);
    assertEquals((await run(side, `${dir.path}/a.yaml`)).code, 0);
  }
});

Deno.test("diff: the same content is equal as file, folder, snapshot, store and instance", async () => {
  await using dir = await folder({ "a.yaml": OLD });
  const snapshot = published(`${dir.path}/a.yaml`);
  await using other = await folder({ "b.yaml": NEW });
  await store(`${dir.path}/data`, published(`${other.path}/b.yaml`), 1);
  const newest = await store(`${dir.path}/data`, snapshot, 2);
  await using server = await running(snapshot);
  const sides = [
    `${dir.path}/a.yaml`,
    dir.path,
    newest,
    `${dir.path}/data`,
    `http://${server.address}`,
  ];
  for (const side of sides) {
    const { code, out } = await run(sides[0]!, side);
    assertEquals([side, code, out.includes("\nno differences\n")], [side, 0, true]);
    assertEquals((await run(side, `${other.path}/b.yaml`)).code, 1);
  }
});

Deno.test("diff: ignores objects from remote sources if one side is a configuration", async () => {
  await using dir = await folder({ "a.yaml": OLD });
  const local = published(`${dir.path}/a.yaml`);
  const remote = resource("far/away", "no message");
  const collections = new Map(local.collections);
  collections.set("ServiceEntry", local.collections.get("ServiceEntry")!.patch([remote], []));
  const origins = new Map([[
    "ServiceEntry",
    Collection.of(ORIGINS_ANY_TYPE, [{ ...remote, version: "edge-1" }]),
  ]]);
  await using server = await running(makeSnapshot({ ...local, collections, origins }));
  const at = `http://${server.address}/`;
  const { code, out } = await run(at, `${dir.path}/a.yaml`);
  assertEquals(code, 0);
  assertMatch(out, /^ignored 1 from remote sources/m);
  await using before = await running(local);
  const both = await run(`http://${before.address}`, at, { verbose: true });
  assertEquals(both.code, 1);
  // Without a credential, the instance withholds bytes that it cannot search for secrets.
  assertMatch(both.out, /^\+ ServiceEntry far\/away {2}0 bytes$/m);
});

Deno.test("diff: reports undecodable objects as changed, with the reason", async () => {
  await using dir = await folder({ "a.yaml": OLD });
  const local = published(`${dir.path}/a.yaml`);
  const withGateway = (text: string) => {
    const gateways = Collection.of(MCP_RESOURCE_TYPE_URL, [resource("a/b", text)]);
    return running(
      makeSnapshot({ ...local, collections: new Map(local.collections).set("Gateway", gateways) }),
    );
  };
  await using one = await withGateway("\x1b[31m");
  await using two = await withGateway("2");
  const { code, out } = await run(`http://${one.address}`, `http://${two.address}`);
  assertEquals(code, 1);
  assertMatch(out, /^~ Gateway a\/b\n {4}cannot compare fields: /m);
  assert(!out.includes("\x1b"));
});

Deno.test("diff: exits 3 with the reason if a side cannot be read", async () => {
  await using dir = await folder({ "a.yaml": OLD, "bad.yaml": OLD.replace("HTTP", "HTPT") });
  const good = `${dir.path}/a.yaml`;
  const cut = await store(`${dir.path}/data`, published(good), 1);
  await Deno.truncate(cut, 200);
  await using empty = await running(undefined);
  const cases: [string, RegExp][] = [
    [`${dir.path}/nope.yaml`, /nope\.yaml does not exist/],
    [`${dir.path}/bad.yaml`, /bad\.yaml:9:13: error: .*HTPT/],
    [cut, /cannot read .*: checksum mismatch/],
    [`http://${empty.address}`, /no snapshot to serve yet/],
    ["https://127.0.0.1:1/status", /invalid admin address/],
    ["http://127.0.0.1", /invalid address "127\.0\.0\.1": expected host:port/],
  ];
  for (const [side, message] of cases) {
    for (const [old, now] of [[good, side], [side, good]] as const) {
      const { code, out, err } = await run(old, now);
      assertEquals([side, code, out], [side, 3, ""]);
      assertMatch(err, message);
    }
  }
});

Deno.test("diff: treats a truncated listing as a failure, not a difference", async () => {
  await using dir = await folder({ "a.yaml": OLD });
  const head = JSON.stringify({ snapshot: "s", instance: "i", resources: 1 });
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response(`${head}\n`),
  );
  const { code, err } = await run(`http://127.0.0.1:${server.addr.port}`, `${dir.path}/a.yaml`);
  assertEquals(code, 3);
  assertMatch(err, /truncated response/);
});

Deno.test("diff: runs from the command line and validates its arguments", async () => {
  await using dir = await folder({ "a.yaml": OLD, "b.yaml": NEW });
  const [a, b] = [`${dir.path}/a.yaml`, `${dir.path}/b.yaml`];
  assertEquals((await pinnace("diff", a, b)).code, 1);
  await using server = await running(published(a));
  const asked = await pinnace("diff", "--admin", server.address, a);
  assertEquals([asked.code, asked.stderr], [0, ""]);
  for (const args of [[a], ["--admin", server.address, a, b], [], [a, b, "--format", "yaml"]]) {
    assertEquals((await pinnace("diff", ...args)).code, 2);
  }
});

Deno.test("diff: docs/api/diff.schema.json is up to date (run deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/diff.schema.json"), diffJsonSchema());
});

Deno.test("diff: a creation time that only one side has is no difference", async () => {
  const manifest = (time?: string) =>
    JSON.stringify({
      ...{ apiVersion: "networking.istio.io/v1", kind: "ServiceEntry" },
      metadata: { name: "a", namespace: "shop", creationTimestamp: time },
      spec: { hosts: ["a.example"], ports: [{ number: 80, name: "http", protocol: "HTTP" }] },
    });
  const exported = manifest("2025-01-02T03:04:05Z");
  assertEquals((await runOnTexts(exported, manifest())).code, 0);
  assertEquals((await runOnTexts(manifest(), exported)).code, 0);
  assertEquals((await runOnTexts(exported, manifest("2026-01-02T03:04:05Z"))).code, 1);
});
