import { assertEquals, assertStringIncludes } from "@std/assert";
import type { AcceptedPush } from "../../../lib/sources/ingest/received.ts";
import { applyPush, emptySet } from "../../../lib/sources/ingest/source_set.ts";
import { runToCompletion } from "../../../lib/base/util/run_to_completion.ts";
import { screenPush, withoutMarked } from "../../../lib/sources/ingest/tunnelled.ts";
import type { Resource } from "../../../lib/base/model/resource.ts";
import { TUNNELS_OFF } from "../../../lib/sites/tunnel/marks.ts";
import { refuseOwnPorts } from "../../../lib/sites/tunnel/own_ports.ts";
import { standInFor } from "../../../lib/sources/receiver/single/tunnel/stand_ins.ts";
import { encodeResource } from "../../../lib/base/wire/encode_resource.ts";
import { mcpResourceCodec } from "../../../lib/base/wire/messages.ts";
import { entry, MARK } from "../../sites/tunnel/objects.ts";
import { bench, RECEIVE, SIGNAL } from "./sources_bench.ts";

const OFF = { stream: undefined, guard: undefined, grants: { namespaces: [] } };
const plain = (address: string, http = 80) =>
  entry({ endpoints: [{ address, ports: { http } }] }, { name: "plain", annotations: {} });

function pushOf(...resources: Resource[]): AcceptedPush {
  return {
    kind: "accepted",
    head: { type: "", nonce: "", version: "", incremental: false },
    kindName: "ServiceEntry",
    resources: resources.map((resource) => ({ resource, upstreamVersion: "1" })),
    removed: [],
    findings: [],
  };
}

Deno.test("without a tunnel, a marked object is refused alone, with its endpoints", () => {
  const { resources, refused } = runToCompletion(screenPush(pushOf(entry(), plain("100::1")), OFF));
  assertEquals(resources.map(({ resource }) => resource.name), ["shop/plain"]);
  assertEquals(refused!.map((one) => [one.cause, one.hasRefusedEndpoints]), [[TUNNELS_OFF, true]]);
  const invalid = [{ ...refused![0]!, hasRefusedEndpoints: false }];
  assertEquals(
    runToCompletion(screenPush({ ...pushOf(), refused: invalid }, OFF)).refused,
    refused,
  );
});

Deno.test("a tunnel does not hide a confined source's unknown field", () => {
  const { body } = mcpResourceCodec.decode(entry().bytes);
  const metadata = { namespace: "shop", name: "web", labels: {}, annotations: MARK };
  const unknown = encodeResource(metadata, {
    ...body,
    value: Uint8Array.of(...body.value, 0x78, 1),
  });
  const converted = plain(standInFor("fra", "192.168.1.10"));
  const refusedOf = (sent, grants) => {
    const screen = { stream: { convert: () => converted }, grants };
    return runToCompletion(screenPush(pushOf(sent), screen)).refused;
  };
  const confined = { namespaces: ["shop"], confined: true };
  const [{ resource, cause, hasRefusedEndpoints }] = refusedOf(unknown, confined);
  assertStringIncludes(cause.remedy, "ServiceEntry.unknown");
  assertEquals([resource, hasRefusedEndpoints], [converted, false]);
  assertEquals(refusedOf(entry(), confined), undefined);
  assertEquals(refusedOf(unknown, { ...confined, fields: ["ServiceEntry.unknown"] }), undefined);
  assertEquals(refusedOf(unknown, { namespaces: ["shop"] }), undefined);
});

Deno.test("a source cannot publish a stand-in", () => {
  const { refused } = runToCompletion(
    screenPush(pushOf(plain(standInFor("fra", "192.168.1.10"))), OFF),
  );
  assertStringIncludes(refused![0]!.cause.reason, "reserved for tunnels");
});

Deno.test("only the receiver's address with a port of the range counts as a tunnel port", () => {
  const settings = {
    address: "10.0.0.5",
    ports: { first: 21, last: 22 },
    portsPerSite: 1,
    connectionsPerSite: 1,
  };
  const entries = [
    plain("10.0.0.5", 21),
    plain("::ffff:a00:5", 22),
    plain("10.0.0.5", 23),
    plain("10.0.0.6", 21),
  ];
  assertEquals(entries.map((one) => refuseOwnPorts("ServiceEntry", one, settings) !== undefined), [
    true,
    true,
    false,
    false,
  ]);
});

Deno.test("the set of a replica loses its marked objects before it is served", () => {
  const { collections, upstreamVersions } = withoutMarked(
    applyPush(emptySet(), pushOf(entry(), plain("10.0.0.1"))),
  );
  assertEquals(Array.from(collections.get("ServiceEntry")!, ({ name }) => name), ["shop/plain"]);
  assertEquals([...upstreamVersions.get("ServiceEntry")!.keys()], ["shop/plain"]);
});

Deno.test("a large push gives way, and is dropped if its stream is replaced meanwhile", async () => {
  const from = [{ source: "*", namespaces: ["shop"], confined: true }];
  await using on = bench({ receive: { ...RECEIVE, from } });
  const entries = Array.from(
    { length: 101 },
    (_, n) => entry({}, { name: `s${n}`, annotations: {} }),
  );
  const taking = on.connect("fra").take([pushOf(...entries)], SIGNAL);
  on.connect("fra");
  assertEquals(await taking, { ok: false, message: "replaced by a newer stream" });
  assertEquals(on.names("fra"), []);
});
