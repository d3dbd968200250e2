/** `pinnace ping` for services whose backends fail their health check. */
import { assertEquals, assertMatch } from "@std/assert";
import { eventually, Mesh } from "../../../sources/receiver/single/tunnel/mesh.ts";
import { fullTest } from "../../../scale.ts";
import { failureOf, flagsOf, ping, WebBackend } from "./rig.ts";

fullTest("ping: fails if no backend passes its check, unless a request succeeds", async () => {
  await using web = new WebBackend();
  const answer = () => new Response(null, { status: 503 });
  await using broken = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, answer);
  const service = (name: string, http: string, ports: number[], more = {}) => ({
    name,
    namespace: "shop",
    ports: ["80/HTTP"],
    endpoints: ports.map((port) => `127.0.0.1:${port}`),
    healthCheck: { http, interval: "500ms", unhealthyAfter: 1 },
    ...more,
  });
  await using mesh = new Mesh();
  await mesh.start({ from: [{ source: "spiffe://example.org/edge/*", namespaces: ["shop"] }] });
  // With `minHealthy`, the endpoints get no label, so the receiver depends on the site's report.
  const edge = await mesh.edge("fra", [
    service("down", "/", [broken.addr.port]),
    service("floor", "/", [broken.addr.port], { minHealthy: "50%" }),
    service("half", "/", [broken.addr.port, web.port], { minHealthy: "100%" }),
    service("mistaken", "/404", [web.port]),
  ]);

  for (const at of [edge, mesh.receiver]) {
    const failure = async (...args: string[]) => failureOf(await ping(...args, ...flagsOf(at)));
    for (const name of ["down", "floor", "mistaken"]) {
      await eventually(async () =>
        assertMatch(await failure(name), /^health: no backend passes.*check itself may be wrong/)
      );
    }
    assertMatch(await failure("down", "--path", "/"), /^health: /);
    for (const args of [["half"], ["mistaken", "--path", "/"]]) {
      await eventually(async () => {
        const { result, steps } = await ping(...args, ...flagsOf(at));
        assertEquals(result, "passed");
        assertMatch(JSON.stringify(steps.filter(({ status }) => status === "warning")), /health/);
      });
    }
  }
});
