import { assertEquals, assertMatch } from "@std/assert";
import { renderResource } from "../../../lib/core/convert/render.ts";
import { fullTest } from "../../scale.ts";
import { pinnace } from "../cli/command.ts";
import { quickLaunch, Running } from "./running.ts";

const config = (address: string) =>
  `services: [{ name: db, ports: [5432/TCP], endpoints: [${address}] }]\n`;

fullTest(
  "replacement: its route outlasts a restart, and is no difference from the files",
  async () => {
    await using running = await Running.start(quickLaunch(), config("192.0.2.1"));
    const served = async (): Promise<string> => {
      const lines = (await running.get("/api/v1/resources")).text.trim().split("\n");
      const specs = lines.map((line) => JSON.parse(line)).filter(({ bytes }) => bytes)
        .map((one) => renderResource({ ...one, bytes: Uint8Array.fromBase64(one.bytes) }).spec);
      return specs.map(({ endpoints, tcp }) => endpoints?.[0].address ?? tcp[0].route[0].weight)
        .sort().join(" at ");
    };
    const serves = (state: string) =>
      running.process.expect(`it serves ${state}`, async () => await served() === state);
    await serves("192.0.2.1");
    await running.write(config("192.0.2.2"));
    await serves("192.0.2.2 at 99");

    await running.end("SIGTERM");
    await running.run();
    const status = await pinnace(
      "status",
      "--wait",
      "--config",
      running.config,
      "--store",
      running.store,
    );
    assertEquals([status.code, await served()], [0, "192.0.2.2 at 99"], status.stderr);
    const same = await pinnace("diff", running.store, running.config);
    assertEquals(same.code, 0, same.stdout);

    await running.end("SIGTERM");
    await running.write(config("192.0.2.3"));
    const { stdout } = await pinnace("diff", running.store, running.config, "--verbose");
    assertMatch(stdout, /192\.0\.2\.3/);
    assertMatch(stdout, /^VirtualService .* none$/m);
    await running.run();
    await serves("192.0.2.3 at 98");
  },
);
