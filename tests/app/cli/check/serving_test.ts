/** Tests how `check` and `status --wait` report a push that is acknowledged but not served. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { syncSchema } from "../../../../lib/app/admin/sync_schema.ts";
import { freePorts } from "../../../interop/lib/ports.ts";
import { fullTest } from "../../../scale.ts";
import { Instance, services } from "../admin/instance.ts";
import { pinnace } from "../command.ts";
import { summary } from "./checking.ts";
import { until } from "../../../interop/lib/wait.ts";

/** Starts a receiver and two edges without services. */
async function start(stack: AsyncDisposableStack, from: unknown[], more: object = {}) {
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const receive = { address, from, warmup: "0s" };
  const receiver = stack.use(await Instance.start({ receive, ...more }));
  const edge = async (instance: string) => {
    const base = { instance, sinks: [address], push: { quiet: "10ms", guard: 1 } };
    const running = stack.use(await Instance.start({ ...base, services: [] }));
    const check = async () => {
      const { code, stdout } = await pinnace("check", running.config, "--strict", "-o", "json");
      assert(!stdout.includes(instance === "first" ? "second" : "first"), stdout);
      return `${code} ${summary(JSON.parse(stdout).checks[0])}`;
    };
    const deploy = async (all: object[], blocked?: string) => {
      running.write({ ...base, services: all });
      await until("the receiver's verdict", async () => {
        const { code, stderr } = await running.wait("--timeout", "0s");
        return blocked === undefined ? code === 0 : stderr.includes(blocked);
      });
      return await check();
    };
    assertEquals((await running.wait()).code, 0);
    return { check, deploy };
  };
  return { receiver, first: await edge("first"), second: await edge("second") };
}

const SERVED = /^0 .* permissions serving$/;

function hosting(name: string, host: string): object {
  return { ...services(1)[0], name, hosts: [host] };
}

fullTest("check: the loser of a conflict is warned, and so is --wait on the receiver", async () => {
  await using stack = new AsyncDisposableStack();
  const local = [hosting("own", "own.example.com")];
  const { receiver, first, second } = await start(stack, ["first", "second"], {
    services: local,
    push: { guard: 1 },
  });
  assertMatch(await first.deploy([...services(30), hosting("a", "web.example.com")]), SERVED);
  assertMatch(await second.deploy(services(2)), SERVED, "identical resources are served");
  const lost = await second.deploy([
    ...services(30, "10.0.0.2"),
    hosting("b", "web.example.com"),
    hosting("own", "other.example.com"),
  ], "32 objects");
  assertMatch(lost, /^1 .*30 resources not served, because another .* name: [^;]* and 25 more =>/);
  assertMatch(lost, /another source has the same host: ServiceEntry \S+\/b \(web.example.com\)/);
  assertMatch(lost, /own configuration has the same name: ServiceEntry \S+\/own =>/);
  assertMatch(await first.check(), SERVED);

  const { code, stdout, stderr } = await receiver.wait("-o", "json");
  const { warnings, moreWarnings } = syncSchema.parse(JSON.parse(stdout));
  assertEquals([code, warnings!.length, moreWarnings], [0, 20, 12]);
  assertMatch(stderr, /^warning: .*contested-host\]\nwarning: .*contested-name\]\n[^]*: 12 more/);
  const renamed = Array.from({ length: 32 }, (_, at) => hosting(`t${at}`, `t${at}.example.com`));
  assertMatch(await second.deploy(renamed), SERVED);
  assertEquals((await receiver.wait()).stderr, "");
});

for (const site of [undefined, "fra"]) {
  fullTest(`check: warns about a held update of a ${site ? "site" : "source"}`, async () => {
    await using stack = new AsyncDisposableStack();
    const { receiver, first } = await start(stack, [{ source: "first", site }, "second"]);
    assertMatch(await first.deploy(services(20)), SERVED);
    const held = await first.deploy(services(1), "19 objects");
    assertMatch(held, /^1 .*guard holds .* 19 of 20 resources => .*snapshots confirm \w+$/);
    const flags = ["--config", receiver.config, "--store", receiver.store];
    await pinnace("snapshots", "confirm", held.split(" ").at(-1)!, ...flags);
    assertMatch(await first.check(), SERVED);
  });
}

fullTest("check: warns a standby while its site serves other resources", async () => {
  await using stack = new AsyncDisposableStack();
  const from = ["first", "second"].map((source) => ({ source, site: "fra" }));
  const { first, second } = await start(stack, from);
  assertMatch(await second.deploy(services(2)), /^1 .*standby of site fra.* in 2 resources =>/);
  assertMatch(await first.deploy(services(2)), SERVED);
  assertMatch(await second.check(), SERVED);
  assertMatch(await second.deploy(services(1)), /^1 .*differ in 1 resource =>/);
});
