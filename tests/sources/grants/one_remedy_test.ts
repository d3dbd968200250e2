/** A service has three objects, and the grants refuse one. Every output gives its remedy once. */
import { assertEquals, assertMatch } from "@std/assert";
import { textOf } from "../../app/admin/ui/site.ts";
import { unwrapped } from "../../app/cli/admin/pasting.ts";
import { pinnace } from "../../app/cli/command.ts";
import { InProcess } from "../../app/cli/in_process.ts";
import { fullTest } from "../../scale.ts";
import { Rig } from "./rig.ts";

const CASES = [
  {
    site: "entry",
    keys: { endpoints: ["127.0.0.1"], tls: { sni: "web.example.org" } },
    cause: /is a loopback address/,
    remedy: /list this machine's address/g,
  },
  {
    site: "rule",
    keys: { tls: { sni: "web.example.org", caCertificates: "/etc/ca.crt" } },
    cause: /names a file of its callers/,
    remedy: /pinnace grant rule --field/g,
  },
];

fullTest("one remedy: the objects that wait for a refused one do not repeat it", async (test) => {
  await using stack = new AsyncDisposableStack();
  const rig = await Rig.start(stack);
  const { bench } = rig;
  const { admin } = JSON.parse(await bench.read("hq/pinnace.yaml"));
  const page = async (path: string): Promise<string> =>
    textOf(await (await fetch(`http://${admin}/ui/${path}`)).text());
  const output = async (...args: string[]): Promise<string> =>
    unwrapped((await pinnace(...args)).stdout);

  for (const { site, keys, cause, remedy } of CASES) {
    const service = { name: site, ports: ["80/HTTP"], endpoints: ["192.0.2.7"], timeout: "5s" };
    await rig.join(site, [], [{ ...service, ...keys }]);
    stack.use(new InProcess(bench.config(site)));
    await rig.until("all three objects are blocked", async () => {
      const problems = await rig.problemsOf(site);
      return problems.filter(({ kind }) => kind === "blocked").length === 3;
    });
    const outputs = {
      "fleet": () => output("fleet", site, ...bench.receiver),
      "the receiver's status": () => output("status", ...bench.receiver),
      "the site's status": () => output("status", ...bench.config(site)),
      "the site's verbose status": () => output("status", "--verbose", ...bench.config(site)),
      "ping": () => output("ping", site, ...bench.receiver),
      "the site's page": () => page(`site?name=${site}`),
      "the service's page": () => page(`service?name=shop/${site}`),
    };
    for (const [name, read] of Object.entries(outputs)) {
      await test.step(`${site}: ${name}`, async () => {
        await rig.until("it has the cause, and the remedy once", async () => {
          const text = await read();
          assertMatch(text, cause);
          assertEquals(text.match(remedy)?.length, 1, text);
          return true;
        });
      });
    }
  }
  const services = await page("services");
  assertMatch(
    services,
    /waits for DestinationRule shop\/rule, blocked \(rejected\): its trafficPolicy/,
  );
});
