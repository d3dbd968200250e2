import { assert, assertEquals } from "@std/assert";
import {
  eventsJsonSchema,
  statusJsonSchema,
  syncJsonSchema,
} from "../../../scripts/status_schema.ts";
import { buildStatus } from "../../../lib/app/admin/status.ts";
import { statusSchema } from "../../../lib/app/admin/status_schema.ts";
import { status, statusSources } from "./statuses.ts";

Deno.test("status: matches the schema exactly", () => {
  assertEquals(statusSchema.strict().parse(status()), status());
  const bare = buildStatus({
    ...statusSources(),
    snapshot: undefined,
    reload: undefined,
    findings: [],
    peers: [],
    sinks: [],
    sources: [],
    certificates: [],
    events: [],
  });
  assertEquals(statusSchema.parse(bare), bare);
  assertEquals(bare.snapshot, undefined);
});

Deno.test("status: reports ages, finding positions, link states and counts", () => {
  const { peers, findings, sinks, reload, held } = status();
  assertEquals(peers[0]!.oldestUnackedMs, 70);
  assertEquals(findings[0], {
    severity: "error",
    rule: "pinnace/x",
    message: "wrong",
    file: "a.yaml",
    line: 3,
    column: 5,
  });
  assertEquals(sinks[0]!.links.map((link) => link.state), ["up", "waiting"]);
  assertEquals([reload!.errors, reload!.warnings, held!.removes], [1, 0, 20]);
});

Deno.test("status: truncates peer-controlled strings", () => {
  const long = "n".repeat(1_000_000);
  const [peer] = statusSources().peers;
  const subscriptions = () => [{ type: long, pending: false, acks: 0, nacks: 0, parked: 0 }];
  const peers = [{ ...peer!, peer: { id: long, userAgent: long }, subscriptions }];
  const shown = buildStatus({ ...statusSources(), peers });
  assert(JSON.stringify(shown).length < 5000);
  assertEquals(shown.peers[0]!.node, `${"n".repeat(256)}…`);
  assertEquals(status().peers[0]!.node, "istiod-1");
});

Deno.test("status: docs/api/status.schema.json is up to date (deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/status.schema.json"), statusJsonSchema());
});

Deno.test("status: docs/api/sync.schema.json is up to date (deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/sync.schema.json"), syncJsonSchema());
});

Deno.test("status: docs/api/events.schema.json is up to date (deno task schema)", async () => {
  assertEquals(await Deno.readTextFile("docs/api/events.schema.json"), eventsJsonSchema());
});

Deno.test("status: reports each source's state, resources and last rejection", () => {
  const [edge, hub] = status().sources;
  assertEquals(edge!.resources, { ServiceEntry: 3 });
  assertEquals(edge!.refused?.message, "shop/a: no host");
  assertEquals(
    [hub!.state, hub!.lastError, hub!.lastPushAt],
    ["waiting", "connection refused", undefined],
  );
});

Deno.test("status: includes only the newest events", () => {
  const [event] = statusSources().events;
  const events = Array.from({ length: 200 }, (_, i) => ({ ...event!, seq: 200 - i }));
  const shown = buildStatus({ ...statusSources(), events }).events;
  assertEquals(shown.map(({ seq }) => seq), [200, 199, 198, 197, 196]);
});
