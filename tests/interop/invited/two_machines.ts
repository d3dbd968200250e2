/**
 * The life of a site with two machines, at either kind of receiver.
 *
 * @module
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import type { FleetSite } from "../../../lib/base/model/fleet.ts";
import { pinnace } from "../../app/cli/command.ts";
import { succeeds } from "../enrolment/bench.ts";
import { until } from "../lib/wait.ts";
import type { Receiver } from "./receivers.ts";
import { Site } from "./site.ts";

/** Endpoints outside the cluster's Service range. Nothing connects to them. */
const [A, B] = ["10.200.0.1", "10.200.0.2"] as const;

const STANDS_BY = /standing by/;
const OTHER_FILES = /has other files/;

function fleet({ receiver }: Site, ...args: string[]): Promise<string> {
  return succeeds("fleet", ...args, ...receiver.bench.receiver);
}

/** Waits until the site is `ok` with this active machine, and has exactly these warnings. */
async function isActive(site: Site, active: string | undefined, ...warnings: RegExp[]) {
  await until(`the ${active} machine of ${site.name} is active`, async () => {
    const { state, machine, problems }: FleetSite = JSON.parse(
      await fleet(site, site.name, "-ojson"),
    );
    const messages = problems.map(({ message }) => message);
    assertEquals([state, machine, messages.length], ["ok", active, warnings.length], `${messages}`);
    warnings.forEach((warning, at) => assertMatch(messages[at]!, warning));
    return true;
  });
}

async function saysThatItStandsBy(site: Site): Promise<void> {
  assertMatch(await site.command("status", "--wait"), /is served; this machine stands by/);
  const status = await site.command("status");
  assertMatch(status, /1 service, standing by, no known problem/);
  assertNotMatch(status, /confirmed by/);
  assertMatch(status, /this machine has the served configuration, and takes over/);
  const check = await site.command("check", "--strict");
  assertMatch(check.replace(/\s+/g, " "), /this machine stands by/);
  const [, admin] = /^admin: (.*)/m.exec(await site.receiver.bench.read(site.file))!;
  const ready = await fetch(`http://${admin}/readyz`);
  assertEquals(ready.status, 200);
  assertMatch(await ready.text(), /^ok: this machine stands by/);
  assertMatch(await (await fetch(`http://${admin}/ui/peers`)).text(), /Standing by/);
  const services = await (await fetch(`http://${admin}/ui/services`)).text();
  assertMatch(services, /Standing by/);
  assertNotMatch(services, /unconfirmed/);
  assertNotMatch(site.log, / (WARN|ERROR) +(sink|tunnel)/);
}

async function saysThatItCannotTakeOver(site: Site, remedy: RegExp): Promise<void> {
  await until("its status has the verdict", async () => {
    const status = (await site.command("status")).replace(/\s+/g, " ");
    assertMatch(status, /standing by, 1 problem.* cannot take over, because it has other files/);
    assertMatch(status, remedy);
    return true;
  });
  const config = site.receiver.bench.config(site.folder);
  const { code, stderr } = await pinnace("status", "--wait", "--timeout", "0", ...config);
  assertEquals(code, 1);
  assertMatch(stderr.replace(/\s+/g, " "), remedy);
}

/**
 * The second machine dials the receiver's process with this index, and the first one process 0.
 * Each has its own admin port, which is no reason for a warning.
 */
export async function takesTurns(receiver: Receiver, name: string, at: number): Promise<void> {
  await using first = await Site.start(receiver, name);
  await first.publish({ "shop/a": A });
  await using second = await first.addMachine(receiver.processes[at]!);
  await second.restart(STANDS_BY);
  await isActive(first, "first");
  await saysThatItStandsBy(second);
  await first[Symbol.asyncDispose]();
  await second.logs(/taking over/);
  await isActive(first, "second", /the first machine\) is not connected/);

  // The first machine is edited while it is down.
  await first.write({ "shop/a": B });
  await first.restart();
  await first.isServed({ "shop/a": B });
  await isActive(first, "first", OTHER_FILES);
  await saysThatItCannotTakeOver(second, /give it the active machine's files/);
  await first.shows(/other machine has other\s+files/);

  await first[Symbol.asyncDispose]();
  await saysThatItCannotTakeOver(second, /save any change/);
  await second.isServed({ "shop/a": B });
  await until("a save is served", async () => {
    const { bench } = receiver;
    await bench.edit(second.file, /$/, "# serve these files\n");
    await second.command("status", "--wait", "--timeout", "3s");
    return true;
  });
  await second.isServed({ "shop/a": A });
}

/** The machine that was active last returns first, without its services or its store. */
export async function emptyMachineYields(receiver: Receiver, name: string): Promise<void> {
  await using first = await Site.start(receiver, name);
  await first.publish({ "shop/a": A });
  await using second = await first.addMachine(receiver.address);
  await first[Symbol.asyncDispose]();
  await first.write({});
  await Deno.remove(receiver.bench.root.at(`${first.folder}/data`), { recursive: true });
  await first.restart();
  await saysThatItCannotTakeOver(first, /no machine of the site is served/);

  await second.restart(/taking over/);
  await isActive(first, "second", OTHER_FILES);
  await second.isServed({ "shop/a": A });
}

/** Starts both machines from equal files, which therefore have no admin port. */
async function startTwins(stack: AsyncDisposableStack, receiver: Receiver, name: string) {
  const { bench, address } = receiver;
  const first = stack.use(await Site.start(receiver, name));
  await first.publish({ "shop/a": A });
  const second = stack.use(await first.addMachine(address));
  await first[Symbol.asyncDispose]();
  for (const { file } of [first, second]) await bench.edit(file, /^admin: .*/m, "admin: false");
  await first.restart();
  await second.restart(STANDS_BY);
  await isActive(first, "first");
  return { first, second };
}

export async function waitsForBoth(receiver: Receiver, name: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const { bench } = receiver;
  const { first, second } = await startTwins(stack, receiver, name);
  assertMatch(await fleet(first), new RegExp(`ACTIVE[^]*${name} +first +\\S+ +ok`));
  assertMatch(await fleet(first, name), /Active machine: +first[^]*Standby: +second, at 127/);
  const files = [name, "--files", bench.root.at("sites"), "--wait", "--timeout"];
  const lacks = (reason: RegExp) =>
    until(`the wait fails: ${reason}`, async () => {
      const { code, stderr } = await pinnace("fleet", ...files, "0", ...bench.receiver);
      assertEquals(code, 1);
      assertMatch(stderr, reason);
      return true;
    });

  await first.write({ "shop/a": B });
  await Deno.mkdir(bench.root.at(`sites/${name}`), { recursive: true });
  await bench.root.write(`sites/${name}/pinnace.yaml`, await bench.read(first.file));
  await lacks(/the standby has loaded other files/);
  await isActive(first, "first", OTHER_FILES);
  await second.write({ "shop/a": B });
  await fleet(first, ...files, "90s");
  await isActive(first, "first");

  await second[Symbol.asyncDispose]();
  await lacks(/the standby is not connected/);
  await first.manage("revoke", "--second");
  await isActive(first, undefined);
  await fleet(first, ...files, "0");
}

/** Runs a copy of one machine beside both. */
export async function reportsTheft(receiver: Receiver, name: string, of: "first" | "second") {
  await using stack = new AsyncDisposableStack();
  const machines = await startTwins(stack, receiver, name);
  const copy = stack.use(await machines[of].copy());
  await copy.restart(/ sink /);
  await until("the fleet reports the copy", async () => {
    const { state, machine, problems } = JSON.parse(await fleet(copy, name, "-ojson"));
    assertEquals([state, machine], ["error", "first"]);
    assertMatch(problems[0].message, /a second edge connects from .* with this site's identity/);
    assertMatch(problems[0].remedy, new RegExp(`stop the copy; .* revoke ${name} --${of}`));
    return true;
  });
}
