/** Tests that a start which a shutdown interrupts opens nothing afterwards. */
import { assertEquals, assertRejects } from "@std/assert";
import { AdminService } from "../../../lib/app/daemon/admin_service.ts";
import { ConfigState } from "../../../lib/app/daemon/config/config_state.ts";
import { Daemon } from "../../../lib/app/daemon/daemon.ts";
import { SourceManager } from "../../../lib/app/daemon/source_manager.ts";
import { DiscoveryServer } from "../../../lib/core/server/discovery_server.ts";
import { stub } from "../../stub.ts";
import { Running } from "./running.ts";

const STEPS = [
  [ConfigState, "flush"],
  [SourceManager, "loadTunnels"],
  [DiscoveryServer, "open"],
  [SourceManager, "open"],
  [AdminService, "open"],
];

for (const [{ name, prototype }, method] of STEPS) {
  Deno.test(`a shutdown during ${name}.${method} ends the start, and leaves no port open`, async () => {
    await using running = await Running.prepare("in-process");
    await running.write("services: []");
    const [paused, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
    const original = prototype[method];
    const { start } = Daemon.prototype;
    let started;
    using _start = stub(Daemon.prototype, "start", function () {
      return started = start.call(this);
    });
    {
      using _step = stub(prototype, method, async function (...args) {
        await original.apply(this, args);
        paused.resolve();
        await resumed.promise;
      });
      running.launch();
      await paused.promise;
    }
    assertEquals((await running.end("SIGTERM")).code, 0);
    resumed.resolve();
    const outcome = await started.catch((error) => error.name);
    for (const address of [running.address, running.admin]) {
      const port = Number(address.split(":")[1]);
      await assertRejects(() => Deno.connect({ port }), Deno.errors.ConnectionRefused);
    }
    assertEquals(outcome, "AbortError");
  });
}
