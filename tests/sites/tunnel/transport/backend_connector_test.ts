import { assertEquals } from "@std/assert";
import { echo, TunnelPair } from "./tunnel_pair.ts";

Deno.test("backend connector: resets only what was opened to a former primary as such", async () => {
  await using pair = await TunnelPair.start();
  const site = await pair.site();
  const asPrimary = { mayBeLocal: true, primary: "127.0.0.1" };
  const former = `127.0.0.1:${await pair.listen(echo)}`;
  const port = await pair.route(former, { mayBeLocal: true });
  const ofOtherService = await pair.connect(port).echoes();
  pair.published.set(former, asPrimary);
  const ofPool = await pair.connect(port).echoes();
  const otherPrimary = await pair.route(`127.0.0.1:${await pair.listen(echo)}`, asPrimary);
  const ofOtherPool = await pair.connect(otherPrimary).echoes();

  site.resetFormerPrimaries((target) => target === former);
  assertEquals(await ofPool.outcome(), "ECONNRESET");
  await ofOtherService.echoes();
  await ofOtherPool.echoes();
});
