import { assertEquals } from "@std/assert";
import { entriesOf } from "../../../lib/core/rollout/overlay.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { wavesOf } from "../../core/rollout/site.ts";
import { endpoint, HealthSite, plain } from "./site.ts";

const MANUAL = wavesOf([1, 2], { waves: { advance: "manual", hold: 0 } });

Deno.test("registry instances: a change needs no trial, promotion or save", async () => {
  await using site = await HealthSite.start(MANUAL);
  await site.publish([], [plain("r", [1])]);
  const files = site.disk.names("/store/rollout");
  const id = await site.publish([], [plain("r", [1, 2])]);
  assertEquals([site.served("r", 2), site.phases], [[1, 2], ["settled", "settled"]]);
  assertEquals(site.rollout.status().waves.map(({ snapshot }) => snapshot), [id, id]);
  assertEquals(site.disk.names("/store/rollout"), files);
  await site.restart();
  assertEquals([site.served("r", 2), site.phases], [[1, 2], ["settled", "settled"]]);
});

Deno.test("registry instances: they pass a waiting change, and do not restart its hold", async () => {
  await using site = await HealthSite.start(wavesOf([1, 2]));
  await site.publish([], [plain("r", [1])]);
  for (let n = 2; n < 6; n++) {
    await site.publish([], [plain("r", [n]), plain("new", [n])]);
    assertEquals([site.served("r", 2), site.served("new", 2)], [[n], undefined]);
    await site.clock.advance(300);
  }
  assertEquals([site.served("new", 2), site.phases], [[5], ["settled", "settled"]]);
});

Deno.test("registry instances: a pin keeps services and ports, with their last instances", async () => {
  await using site = await HealthSite.start();
  await site.rollout.pin(await site.publish([], [plain("r", [1]), plain("gone", [1])]));
  const ports = [{ name: "grpc", number: 90, protocol: "GRPC" }];
  const moved = plain("r", [2, endpoint(3, { ports: { grpc: 91 } })], { ports });
  await site.publish([], [moved, plain("gone", [])]);
  await site.publish([], [moved, plain("new", [1])]);
  assertEquals([site.served("gone"), site.served("new")], [[], undefined]);
  const { entry } = decodeEntry(entriesOf(site.overlay.of(1)!.snapshot).get("default/r")!)!;
  assertEquals(entry.ports.map(({ number }) => number), [80]);
  assertEquals(entry.endpoints.map(({ ports }) => ({ ...ports })), [{ http: 90 }, { http: 91 }]);
});

Deno.test("registry instances: the endpoints of other sources wait for their wave", async () => {
  await using site = await HealthSite.start(MANUAL);
  await site.publish([], [plain("r", [1])], "edge");
  await site.publish([], [plain("r", [2])], "edge");
  assertEquals([site.served("r", 1), site.served("r", 2)], [[2], [1]]);
});

Deno.test("registry instances: a reviewed change is promoted by its ID after they change", async () => {
  await using site = await HealthSite.start(MANUAL);
  const before = await site.publish([], [plain("r", [1])]);
  const id = await site.publish([plain("a", [1])], [plain("r", [1])]);
  await site.publish([plain("a", [1])], [plain("r", [2])]);
  assertEquals((await site.rollout.promote({ id: before })).ok, false);
  assertEquals((await site.rollout.promote({ id })).ok, true);
  assertEquals([site.served("a", 2), site.served("r", 2)], [[1], [2]]);
});
