/**
 * A service with TLS passes to another site, as in the recipes that move a service and that rename a
 * site. Istio sends the requests for a host without an entry in plaintext, so it must always have one.
 */
import { assertEquals } from "@std/assert";
import { fullTest } from "../scale.ts";
import { IstiodReader } from "./readers.ts";
import { Single } from "./single.ts";
import type { IstioObject } from "./streams.ts";
import { confinement } from "./tls_rules.ts";
import { addressesIn, blocksOf, entry, HOST, rule, served, TLS } from "./tls_service.ts";
import { World } from "./world.ts";

const OLD_ADDRESS = "10.1.0.1";
const NEW_ADDRESS = "10.2.0.1";
const WITH_TLS = [entry(OLD_ADDRESS), rule(TLS)];
const MOVED = [entry(NEW_ADDRESS), rule(TLS)];

const PATTERN = "*.pay.test";

interface Change {
  /** A pattern grants a host only while no other site has it. */
  readonly grant: string;
  readonly before: readonly IstioObject[];
  readonly after: readonly IstioObject[];
  /** Whether the old site is retired. Otherwise it removes the service from its file. */
  readonly isRetired?: boolean;
}

const CHANGES: Readonly<Record<string, Change>> = {
  "a service moves": { grant: PATTERN, before: WITH_TLS, after: MOVED },
  "a service moves, and gains TLS": { grant: HOST, before: [entry(OLD_ADDRESS)], after: MOVED },
  "a site is renamed": { grant: PATTERN, before: WITH_TLS, after: WITH_TLS, isRetired: true },
  "a service outlasts its site, and gains TLS": {
    grant: PATTERN,
    before: [entry(OLD_ADDRESS)],
    after: MOVED,
    isRetired: true,
  },
  "a service outlasts its site under another name": {
    grant: HOST,
    before: WITH_TLS,
    after: [entry(NEW_ADDRESS, "till"), rule(TLS, "till")],
    isRetired: true,
  },
};

function ownEntryOf(site: string): IstioObject {
  return entry("10.9.0.1", `own-${site}`, [`${site}.own.test`]);
}

/** Returns how requests can leave in plaintext, although the addresses of `change` expect TLS. */
function leakIn(objects: readonly IstioObject[], { before, after }: Change): string | undefined {
  if (!objects.some(({ spec }) => spec.hosts?.includes(HOST))) return "no entry";
  if (objects.some(({ spec }) => spec.host === HOST && spec.trafficPolicy?.tls)) return undefined;
  const encrypted = [before, after].filter((all) => all.some(({ spec }) => spec.host === HOST))
    .flatMap((all) => addressesIn(all));
  return addressesIn(objects).find((address) => encrypted.includes(address));
}

for (const kind of ["single", "replica", "unreplicated"] as const) {
  for (const [title, change] of Object.entries(CHANGES)) {
    fullTest(`site changes, ${kind}: ${title}`, async () => {
      await using world = new World(kind, "separate", confinement([change.grant, "*.own.test"]));
      const { receiver } = world;
      if (receiver instanceof Single) receiver.Client = IstiodReader;
      await receiver.start();
      const old = await world.connect("a", [ownEntryOf("a"), ...change.before]);
      const next = await world.connect("b", [ownEntryOf("b"), ...change.after]);
      assertEquals(await served(world), [OLD_ADDRESS]);

      const leaks: string[] = [];
      const emptying: string[] = [];
      receiver.onWrite = (objects, write) => {
        if (addressesIn(objects).length === 0) emptying.push(write);
        const leak = leakIn(objects, change);
        if (leak !== undefined) leaks.push(`${leak} after ${write}`);
      };
      if (change.isRetired) {
        old.leave();
        await receiver.forget("a");
      } else await world.publish(old, [ownEntryOf("a")]);
      assertEquals(await served(world), addressesIn(change.after));
      assertEquals([leaks, blocksOf(next)], [[], {}]);
      if (change.after === change.before) assertEquals(emptying, []);
    });
  }
}
