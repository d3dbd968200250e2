import { parseRecord } from "../../../lib/base/model/service_record.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { convertService } from "../../../lib/core/convert/convert.ts";
import { withdraw } from "../../../lib/app/health/withdraw.ts";
import type { Service } from "../../../lib/base/model/service.ts";
import { collectEndpoints, mergeEndpoints } from "../../../lib/sources/merge/merge_endpoints.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { checked, endpoint, plain, recordOf } from "./site.ts";

/** `failed` has the second at which each endpoint failed, by index. */
function run(
  service: Service,
  failed: Record<number, number>,
  entry = convertService(service).resource!,
) {
  const times = Object.entries(failed).map(([index, at]) => [Number(index), at * 1000] as const);
  const { decision, edit } = withdraw(recordOf(service), entry, new Map(times));
  const { endpoints } = decodeEntry(edit?.entry ?? entry)!.entry;
  const served = endpoints.map(({ address }) => Number(address.split(".")[3]));
  return { served, endpoints, edit, reason: decision.failOpen };
}

Deno.test("withdraw: the result equals the service without the endpoint", () => {
  const ports = [{ name: "http", number: 80, protocol: "HTTP", targetPort: 8080 }];
  const more = { ports, labels: { app: "a" }, annotations: { note: "b" } };
  const sameHost = endpoint(1, { ports: { http: 8081 } });
  const { edit, reason } = run(checked("a", [1, sameHost, 2], more), { 0: 0 });
  const without = checked("a", [sameHost, 2], more);
  const annotations = { note: "b", "pinnace-shared-address": "true" }; // health keeps the shape
  assertEquals(edit, {
    entry: convertService({ ...without, annotations }).resource,
    record: recordOf(without),
  });
  assertEquals(reason, undefined);
});

Deno.test("withdraw: the last to fail stay, and those that failed long before stay out", () => {
  const service = checked("a", [1, 2, 3]);
  assertEquals(run(service, { 0: 0, 1: 60, 2: 30 }).served, [2]);
  assertEquals(run(service, { 0: 0, 1: 60, 2: 59 }).served, [2, 3]);
  const all = run(service, { 0: 0, 1: 1, 2: 0.5 });
  assertEquals([all.served, all.edit], [[1, 2, 3], undefined]);
  assertMatch(all.reason!, /no endpoint is healthy/);
});

Deno.test("withdraw: minHealthy is a floor", () => {
  const service = checked("a", [1, 2, 3, 4], { minHealthy: 0.5 });
  assertEquals(run(service, { 0: 0, 1: 0 }).reason, undefined);
  const { served, reason } = run(service, { 0: 0, 1: 1, 2: 0 });
  assertEquals(served, [2, 4]);
  assertMatch(reason!, /`minHealthy` \(50%\)/);
  assertEquals(run({ ...service, minHealthy: 1 }, { 0: 0 }).served, [1, 2, 3, 4]);
});

Deno.test("withdraw: a healthy draining endpoint is used before an unhealthy one", () => {
  const draining = endpoint(3, { drain: true });
  assertEquals(run(checked("a", [1, 2, draining]), { 0: 0 }).served, [2]);
  assertEquals(run(checked("a", [1, 2, draining]), { 0: 0, 1: 0 }).served, [3]);
  assertEquals(run(checked("a", [1, draining]), { 0: 0, 1: 60 }).served, [1]);
  const { served, edit, reason } = run(checked("a", [1, 2, draining], { minHealthy: 0.5 }), {
    0: 0,
  });
  assertEquals(served, [2, 3]);
  assert(parseRecord(edit!.record!).service.endpoints.every(({ drain }) => !drain));
  assertMatch(reason!, /draining endpoints get traffic/);
});

Deno.test("withdraw: a subset that gets traffic, and each port, keeps an endpoint", () => {
  const [v1, v2] = [{ version: "v1" }, { version: "v2" }];
  const endpoints = [endpoint(1, { labels: v1 }), endpoint(2, { labels: v2 })];
  const split = (weight: number) =>
    checked("a", endpoints, { subsets: { v1, v2 }, split: { v1: 100 - weight, v2: weight } });
  assertMatch(run(split(10), { 1: 0 }).reason!, /subset v2/);
  assertEquals(run(split(10), { 1: 0 }).served, [1, 2]);
  assertEquals(run(split(0), { 1: 0 }).served, [1]);
  const ports = [80, 81].map((number) => ({ name: `p${number}`, number, protocol: "HTTP" }));
  const service = checked("a", [endpoint(1, { ports: { p80: 80 } }), 2], { ports });
  assertEquals([run(service, { 0: 0 }).served, run(service, { 1: 0 }).served], [[2], [1, 2]]);
});

Deno.test("withdraw: failover labels keep matching the DestinationRule", () => {
  const endpoints = ["a", "b", "c"].map((locality, at) => endpoint(at + 1, { locality }));
  const more = { failover: ["a", "b"], minHealthy: 0.75 };
  const service = checked("a", [...endpoints, endpoint(4, { locality: "b", drain: true })], more);
  const ranks = run(service, { 0: 0 }).endpoints.map(({ labels }) => Object.keys(labels).length);
  assertEquals(ranks, [1, 0, 1]);
});

Deno.test("withdraw: merged endpoints stay, and let the last local one go", () => {
  const service = checked("a", [1]);
  const [own, other] = [service, plain("a", [9])].map((one, order) => (
    { source: { name: `s${order}`, order }, resource: convertService(one).resource! }
  ));
  const { served, reason } = run(
    service,
    { 0: 0 },
    mergeEndpoints(own!, collectEndpoints(own!, [other!]), false),
  );
  assertEquals([served, reason], [[9], undefined]);
});
