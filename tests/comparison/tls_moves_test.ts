/** When a service with `tls` changes its site, no receiver serves its entry without its rule. */
import { assertEquals } from "@std/assert";
import { originatedBy } from "../../lib/base/model/rule_tls.ts";
import { fullTest, isSampled } from "../scale.ts";
import type { Json } from "./memory_api.ts";
import { IstiodReader } from "./readers.ts";
import { Replica } from "./replica.ts";
import { Single } from "./single.ts";
import type { IstioObject, SiteStream } from "./streams.ts";
import { World } from "./world.ts";

/** Every block ends within this many milliseconds after its cause. */
const REACTION_TIME = 30_000;
const OWN_HOST = "api.pay.test";
const DEFAULT_HOST = "pay.shop.svc.cluster.local";

interface Grant {
  readonly host: string;
  /** Further keys of `receive`. */
  readonly settings: object;
}

function confined(host: string, hosts: readonly string[]): Grant {
  const from = [{ source: "*", confined: true, namespaces: ["shop"], hosts }];
  return { host, settings: { from } };
}

const GRANTS: Readonly<Record<string, Grant>> = {
  "a default host": confined(DEFAULT_HOST, []),
  "a granted host": confined(OWN_HOST, [OWN_HOST]),
  "a granted pattern": confined(OWN_HOST, ["*.pay.test"]),
  "no confinement": { host: OWN_HOST, settings: {} },
};

const AT_OLD_SITE = { name: "pay", address: "10.1.0.1", sni: OWN_HOST, port: 80 };

type Keys = typeof AT_OLD_SITE;

/** How the service at the new site differs. */
const CHANGES: Readonly<Record<string, Partial<Keys>>> = {
  "nothing": {},
  "its endpoint": { address: "10.2.0.1" },
  "its rule": { address: "10.2.0.1", sni: "new.pay.test" },
  "its name": { address: "10.2.0.1", name: "pay-new" },
  "its port": { address: "10.2.0.1", port: 81 },
};

function entry(name: string, host: string, { address, port }: Keys): IstioObject {
  const ports = [{ number: port, name: "http", protocol: "HTTP" }];
  const spec = { hosts: [host], ports, resolution: "STATIC", endpoints: [{ address }] };
  return { kind: "ServiceEntry", name: `shop/${name}`, spec };
}

/** A site's file is never empty. */
function baseOf(site: string): IstioObject {
  return entry(site, `${site}.shop.svc.cluster.local`, { ...AT_OLD_SITE, address: "10.9.0.1" });
}

function fileOf(site: string, host: string, keys: Keys): IstioObject[] {
  const { name, sni, port } = keys;
  const portLevelSettings = [{ port: { number: port }, tls: { mode: "SIMPLE", sni } }];
  const spec = { host, trafficPolicy: { portLevelSettings } };
  const rule: IstioObject = { kind: "DestinationRule", name: `shop/${name}`, spec };
  return [baseOf(site), entry(name, host, keys), rule];
}

/** Passes the service from `old` to `site`, whose new file is `file`. */
type Recipe = (
  world: World,
  old: SiteStream,
  site: SiteStream,
  file: readonly IstioObject[],
) => Promise<void>;

const RECIPES: Readonly<Record<string, Recipe>> = {
  async "is moved"({ time }, old, site, file) {
    site.publish(file);
    await time.sleep(REACTION_TIME);
    old.publish([baseOf("old")]);
  },

  async "is removed and at once declared elsewhere"({ time }, old, site, file) {
    old.publish([baseOf("old")]);
    await time.sleep(100);
    site.publish(file);
  },

  // Renaming a site is the same, with a service that does not differ.
  async "stays when its old site is retired"({ time, receiver }, old, site, file) {
    site.publish(file);
    await time.sleep(REACTION_TIME);
    old.leave();
    await time.sleep(1000);
    await receiver.forget("old");
  },
};

/** Each makes another site's write win the race. */
const DELAYS: Readonly<Record<string, Replica["delayOf"]>> = {
  "slow rules": (_method, kind) => kind === "DestinationRule" ? 500 : 0,
  "slow deletions": (method) => method === "DELETE" ? 500 : 0,
};

function isPlaintext(objects: readonly IstioObject[], host: string): boolean {
  const rules = objects.filter(({ kind, spec }) =>
    kind === "DestinationRule" && spec.host === host
  );
  return objects.filter(({ kind, spec }) => kind === "ServiceEntry" && spec.hosts.includes(host))
    .flatMap(({ spec }) => spec.ports)
    .some(({ number }: Json) => !rules.some(({ spec }) => originatedBy(spec, number)));
}

interface Move {
  readonly recipe: Recipe;
  readonly host: string;
  readonly keys: Keys;
  readonly pace: string;
}

async function checkMove(world: World, { recipe, host, keys, pace }: Move): Promise<void> {
  const { receiver, time } = world;
  if (receiver instanceof Single) receiver.Client = IstiodReader;
  const exposing: string[] = [];
  receiver.onWrite = (objects, write) => {
    if (isPlaintext(objects, host)) exposing.push(write);
  };
  await receiver.start();
  const old = await world.connect("old", fileOf("old", host, AT_OLD_SITE));
  const site = await world.connect("new", [baseOf("new")]);
  await time.sleep(REACTION_TIME);
  if (receiver instanceof Replica) receiver.delayOf = DELAYS[pace]!;
  await recipe(world, old, site, fileOf("new", host, keys));
  await time.sleep(REACTION_TIME);

  assertEquals(exposing, []);
  const served = (await receiver.objects())
    .filter(({ spec }) => (spec.hosts?.[0] ?? spec.host) === host)
    .map(({ kind, owner }) => `${kind} of ${owner}`);
  assertEquals(served.sort(), ["DestinationRule of new", "ServiceEntry of new"]);
  assertEquals(site.blocks.listed, []);
}

const RECEIVERS = [
  { kind: "single", pace: "istiod" },
  ...Object.keys(DELAYS).map((pace) => ({ kind: "replica", pace } as const)),
] as const;

let index = 0;
for (const { kind, pace } of RECEIVERS) {
  for (const mode of ["separate", "merge"] as const) {
    for (const [right, { host, settings }] of Object.entries(GRANTS)) {
      for (const [event, recipe] of Object.entries(RECIPES)) {
        for (const [part, change] of Object.entries(CHANGES)) {
          // A default host is made from the name.
          if (host === DEFAULT_HOST && change.name !== undefined) continue;
          if (!isSampled(index++)) continue;
          const title = `${kind} with ${pace}, ${mode}, ${right}: a service ${event}, ` +
            `and changes ${part}`;
          fullTest(title, async () => {
            await using world = new World(kind, mode, settings);
            await checkMove(world, { recipe, host, pace, keys: { ...AT_OLD_SITE, ...change } });
          });
        }
      }
    }
  }
}
