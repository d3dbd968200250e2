import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { settle } from "../../../base/util/fake_clock.ts";
import { until } from "../../../core/net/sockets.ts";
import { RelayRig } from "./relay_rig.ts";

function answerAndReset(backend: Socket, bytes: number): Promise<void> {
  return new Promise((resolve) => {
    backend.once("close", () => resolve());
    backend.write(Buffer.alloc(bytes), () => backend.resetAndDestroy());
  });
}

Deno.test("tunnel: an answer arrives although writing the rest of the upload fails", async () => {
  await using rig = await RelayRig.open();
  await rig.exhaustWindow();
  await answerAndReset(rig.backend, 10);
  rig.relay.data(new Uint8Array(1000));
  rig.relay.deliver();
  await settle();
  rig.grant(100_000);
  await until(() => rig.events.length > 0, "the stream closes");
  assertEquals([rig.received, rig.events], [RelayRig.OVER_WINDOW + 10, ["reset"]]);
});

Deno.test("tunnel: an answer that precedes a reset waits for its window, also in a link stall", async () => {
  await using rig = await RelayRig.open();
  await rig.exhaustWindow();
  await answerAndReset(rig.backend, 1000);
  rig.tick(60, { linkWorks: false });
  rig.grant(100_000);
  await until(() => rig.events.length > 0, "the stream closes");
  assertEquals([rig.received, rig.events], [RelayRig.OVER_WINDOW + 1000, ["reset"]]);
});

Deno.test("tunnel: a reset connection is freed although nobody reads its answer", async () => {
  await using rig = await RelayRig.open();
  await rig.exhaustWindow();
  await answerAndReset(rig.backend, 1000);
  rig.tick(10, { linkWorks: true });
  await until(() => rig.state.connections === 0, "its slot is free");
  assertEquals(rig.events, ["reset"]);
});
