import { assertEquals } from "@std/assert";
import type { ClientKind } from "../../../../lib/base/model/settings.ts";
import { xdsType } from "../../../../lib/base/model/xds_type.ts";
import {
  DubboStartups,
  DubboStartupWatch,
  MAX_STREAM_RESETS,
  STARTUP_IDLE_TIMEOUT,
  STARTUP_WINDOW,
} from "../../../../lib/core/server/session/dubbo_startup.ts";
import { FakeClock } from "../../net/fakes.ts";

const LDS = xdsType("Listener").typeUrl;
const RDS = xdsType("RouteConfiguration").typeUrl;
const EDS = xdsType("ClusterLoadAssignment").typeUrl;

/** Opens streams from one address and counts how many the server ends. */
class Bench {
  readonly clock = new FakeClock();
  readonly #starts = new DubboStartups();
  ended = 0;

  /** Opens a Dubbo stream that requests the given types. */
  open(...types: readonly string[]): (...types: readonly string[]) => void {
    return this.openAs("dubbo", ...types);
  }

  openAs(kind: ClientKind, ...types: readonly (string | undefined)[]) {
    const controller = new AbortController();
    const start = new DubboStartupWatch({
      clock: this.clock,
      starts: this.#starts,
      stream: {
        signal: controller.signal,
        peer: { address: "192.0.2.9", port: 1 },
        end: () => {
          this.ended++;
          controller.abort();
        },
      },
    });
    const request = (...types: readonly (string | undefined)[]) => {
      for (const type of types) start.recordRequest({ kind, id: "sidecar~a", type });
    };
    request(...types);
    return request;
  }
}

Deno.test("Dubbo startup: ends a stream that stalls before requesting endpoints", async () => {
  for (const asked of [[LDS], [LDS, LDS], [LDS, RDS, LDS, RDS]]) {
    const bench = new Bench();
    bench.open(...asked);
    await bench.clock.pass(STARTUP_IDLE_TIMEOUT - 1);
    assertEquals(bench.ended, 0);
    await bench.clock.pass(1);
    assertEquals(bench.ended, 1);
  }
});

Deno.test("Dubbo startup: every request resets the idle timeout", async () => {
  const bench = new Bench();
  const request = bench.open(LDS);
  for (let i = 0; i < 5; i++) {
    await bench.clock.pass(STARTUP_IDLE_TIMEOUT - 1);
    request(RDS);
  }
  assertEquals(bench.ended, 0);
});

Deno.test("Dubbo startup: completes once endpoints are requested", async () => {
  const bench = new Bench();
  bench.open(LDS, RDS, LDS, EDS);
  bench.open(RDS, EDS, LDS);
  await bench.clock.pass(STARTUP_WINDOW);
  assertEquals(bench.ended, 0);
});

Deno.test("Dubbo startup: ends stalled reconnects up to the reset limit", async () => {
  const bench = new Bench();
  bench.open(LDS);
  await bench.clock.pass(STARTUP_IDLE_TIMEOUT);
  for (let i = 0; i < 10; i++) {
    bench.open(RDS, LDS);
    await bench.clock.pass(STARTUP_IDLE_TIMEOUT);
  }
  assertEquals(bench.ended, MAX_STREAM_RESETS);
});

Deno.test("Dubbo startup: ignores reconnects outside the startup window", async () => {
  const bench = new Bench();
  bench.open(RDS, LDS);
  await bench.clock.pass(STARTUP_IDLE_TIMEOUT);
  assertEquals(bench.ended, 0);
  bench.open(LDS, RDS, EDS);
  await bench.clock.pass(STARTUP_WINDOW);
  bench.open(RDS, LDS);
  await bench.clock.pass(STARTUP_IDLE_TIMEOUT);
  assertEquals(bench.ended, 0);
});

Deno.test("Dubbo startup: counts resets separately for each startup from an address", async () => {
  const bench = new Bench();
  for (let i = 0; i < 2 * MAX_STREAM_RESETS; i++) {
    bench.open(LDS, RDS);
    await bench.clock.pass(STARTUP_IDLE_TIMEOUT);
  }
  assertEquals(bench.ended, 2 * MAX_STREAM_RESETS);
});

Deno.test("Dubbo startup: ignores other kinds of client", async () => {
  const bench = new Bench();
  for (const kind of ["envoy", "grpc"] as const) bench.openAs(kind, LDS, RDS);
  bench.openAs("istio", undefined);
  await bench.clock.pass(STARTUP_WINDOW);
  assertEquals(bench.ended, 0);
});
