// timing: light
/** Tests a three-wave rollout with Envoy in the first wave and dialled sinks in the other two. */
import { assert, assertEquals } from "@std/assert";
import { statusSchema } from "../../lib/app/admin/status_schema.ts";
import { interopTest } from "./lib/binaries.ts";
import { ENVOY } from "./lib/envoy.ts";
import { freePorts } from "./lib/ports.ts";
import { MODES, ServedEnvoy } from "./lib/served_envoy.ts";
import { Sink } from "./lib/sink.ts";
import { variantsOf } from "../scale.ts";

for (const mode of variantsOf("rollout", MODES)) {
  interopTest(`rollout: a NACK from Envoy (${mode}) or a dialled sink stops the change`, [
    ENVOY,
    "mcp-sink-server",
  ], async () => {
    // Envoy rejects a listener that it cannot bind.
    using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const [http, ...ports] = freePorts(3);
    const sinks = ports.map((port, at) => ({ address: `127.0.0.1:${port}`, wave: at + 2 }));
    await using second = await Sink.listening(sinks[0]!.address, { refuse: "bad" });
    await using third = await Sink.listening(sinks[1]!.address);
    const configOf = (...names: string[]) => ({
      sinks,
      push: { waves: { hold: "0s" }, guard: 1 },
      services: names.map((name) => ({
        name,
        ports: [`${name === "unbound" ? taken.addr.port : http}/HTTP`],
        endpoints: ["192.0.2.1"],
      })),
    });
    await using served = await ServedEnvoy.start(mode, configOf("a"));
    const { pinnace } = served;
    const step = async (names: string[], phases: string, passed: string[]) => {
      await pinnace.write(configOf(...names));
      await pinnace.process.expect(`with ${names} the waves are ${phases}`, async () => {
        const { waves } = statusSchema.parse(await pinnace.status()).rollout;
        assertEquals(waves.map(({ phase }) => phase).join(" "), phases);
        return true;
      });
      for (const sink of [second, third]) await sink.holds(passed.map((one) => `default/${one}`));
    };
    await step(["a", "b"], "settled settled settled", ["a", "b"]);
    await step(["a", "b", "unbound"], "stopped settled settled", ["a", "b"]);
    await step(["a", "c", "unbound"], "stopped settled settled", ["a", "c"]);
    await step(["a"], "settled settled settled", ["a"]);
    await step(["a", "bad"], "settled stopped settled", ["a"]);
    await step(["a", "bad", "d"], "settled stopped settled", ["a", "d"]);
    assert(!third.changes().some(({ held }) => /bad|unbound/.test(Object.keys(held).join())));
  });
}
