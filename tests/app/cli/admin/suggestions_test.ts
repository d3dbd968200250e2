/** Tests that the commands in real logs, alerts and errors work when pasted. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { join } from "node:path";
import { commandsWith, forgetArguments } from "../../../../lib/base/util/shell.ts";
import { statusLines } from "../../../../lib/app/cli/status/table.ts";
import { Authority } from "../../../core/net/tls/certificates.ts";
import { fullTest } from "../../../scale.ts";
import { pinnace } from "../command.ts";
import { Instance, services } from "./instance.ts";
import { argumentsOf, commandIn, paste } from "./pasting.ts";

fullTest("suggestions: the log, alerts and errors carry the address and the store", async () => {
  await using edge = await Instance.start({ services: services(20) });
  const run = async (...args: string[]) =>
    await pinnace(...await argumentsOf(commandsWith((await edge.status()).commandFlags)(...args)));
  const first = (await edge.status()).snapshot!.id;
  edge.write({ services: services(1) });
  const { hint } = await edge.logged(/needs confirmation/);
  const status = await edge.status();
  const narrow = statusLines(status, { now: 0, width: 40, colours: false, verbose: false });
  for (const text of [status.held!.message, status.alerts[0]!.message, narrow.join("\n")]) {
    assertEquals(commandIn(text), commandIn(hint!));
  }
  assertEquals((await paste(hint!)).code, 0);

  const listed = await paste((await run("snapshots", "pin", "none")).stderr);
  assertMatch(listed.stdout, new RegExp(first));
  assertEquals((await paste((await run("snapshots", "pin", first)).stdout)).code, 0);
  const { stderr } = await run(...forgetArguments("-it's `a`"));
  assertMatch(stderr, /unknown source -it's `a`;/);
  assertEquals((await paste(stderr)).stdout, "no sources\n");

  await run("snapshots", "pin", first);
  const denied = await pinnace("snapshots", "unpin", "--admin", edge.admin);
  const [, flag] = /\(add (--store .*)\)$/m.exec(denied.stderr)!;
  assertEquals((await paste(`run: pinnace snapshots unpin --admin ${edge.admin} ${flag}`)).code, 0);

  edge.write({ services: [{ name: "a", ports: ["x"] }] });
  await edge.logged(/"level":"error"/);
  const shown = await pinnace("status", "--admin", edge.admin);
  assertMatch(shown.stdout, /pinnace\.yaml:1\b.*must\s+be\s+a\s+port/s);
  assert(shown.stdout.includes(`\nStatus page: http://${edge.admin}/ui/\n`));
});

fullTest(
  "suggestions: peers are not told the path of a broken file, which the status has",
  async () => {
    await using edge = new Instance();
    await Deno.writeTextFile(join(edge.folder, "more.yaml"), "services: [\n");
    edge.write({ include: ["more*.yaml"], services: services(1) });
    await edge.run();
    const { withheld, alerts } = await edge.status();
    assertEquals(withheld![0]!.message.includes(edge.folder.slice(-8)), false);
    assertMatch(alerts[0]!.message, /more\.yaml cannot be loaded/);
    assertMatch(
      (await pinnace("status", "--admin", edge.admin)).stdout,
      /^more\.yaml:.*\[config\/syntax\]/ms,
    );
  },
);

fullTest("suggestions and healthcheck: work with TLS on every interface", async () => {
  const ca = await Authority.create("ca");
  const { cert, key } = await ca.issue({ names: "DNS:*.edge.example" });
  await using edge = new Instance();
  for (
    const [name, text] of Object.entries({ "tls.crt": cert, "tls.key": key, "ca.crt": ca.cert })
  ) {
    await Deno.writeTextFile(join(edge.folder, name), text);
  }
  const port = edge.admin.split(":")[1]!;
  const admin = {
    address: `0.0.0.0:${port}`,
    tls: { cert: "tls.crt", key: "tls.key", ca: "ca.crt" },
  };
  edge.write({ admin, services: services(20) });
  await edge.run();
  edge.write({ admin, services: services(1) });
  const confirmed = await paste((await edge.logged(/needs confirmation/)).hint!);
  assertEquals([confirmed.code, confirmed.stderr], [0, ""]);
  for (const address of [port, admin.address, `https://${edge.admin}`]) {
    assertEquals((await pinnace("healthcheck", "--admin", address)).stdout, "ok\n");
  }
  assertEquals((await pinnace("healthcheck", "--admin", `http://${edge.admin}`)).code, 1);
});
