/** When the ports of a service with `tls` change, neither kind of receiver serves one in plaintext. */
import { assertEquals } from "@std/assert";
import { fullTest } from "../scale.ts";
import type { SiteStream } from "./streams.ts";
import { CONFINED, HTTPS, served, service, watchPlaintext } from "./tls_ports.ts";
import { blocksOf, ENTRY, HOST, RULE } from "./tls_service.ts";
import { World } from "./world.ts";

/** A confined site needs a grant for each. */
const CA_FILE = { caCertificates: "/etc/pay/ca.crt" };
const FURTHER_HOST = { hosts: [HOST, "ungranted.test"] };

for (const mode of ["separate", "merge"] as const) {
  for (const kind of ["single", "replica"] as const) {
    const title = `${kind}, ${mode}`;

    Deno.test(`${title}: ports are added, replaced and removed without plaintext`, async () => {
      await using world = new World(kind, mode, CONFINED);
      const plaintext = await watchPlaintext(world);
      const site = await world.connect("a", service([HTTPS]));
      for (const ports of [[HTTPS, 80], [80, 81], [80, 82], [82], [83], [HTTPS]]) {
        await world.publish(site, service(ports));
        assertEquals(await served(world), [ports, ports.filter((one) => one !== HTTPS)]);
        assertEquals([blocksOf(site), [...plaintext]], [{}, []], `${ports}`);
      }
    });

    fullTest(`${title}: a port keeps its TLS until its entry is deleted`, async () => {
      await using world = new World(kind, mode, CONFINED);
      const plaintext = await watchPlaintext(world);
      const site = await world.connect("a", service([80]));
      await served(world);
      const [, rule] = service([81]);
      await world.publish(site, [rule!]);
      assertEquals([await served(world), blocksOf(site), [...plaintext]], [[[], [81]], {}, []]);
    });

    for (const before of [[HTTPS], [81]]) {
      fullTest(`${title}: a port beside ${before} waits while its rule lacks a grant`, async () => {
        await using world = new World(kind, mode, CONFINED);
        const plaintext = await watchPlaintext(world);
        const site = await world.connect("a", service(before));
        const unedited = await served(world);
        const edited = [...before, 80];
        await world.publish(site, service(edited, { tls: CA_FILE, address: "10.1.0.2" }));
        assertEquals(await served(world), unedited);
        assertEquals(blocksOf(site), { [RULE]: "rejected", [ENTRY]: RULE });
        assertEquals(site.blocks.get(ENTRY)!.awaitsTls, true);
        const addresses = JSON.stringify(await world.receiver.objects()).match(/10\.1\.0\.\d/g);
        assertEquals(new Set(addresses), new Set(["10.1.0.2"]));

        await world.publish(site, service(edited));
        assertEquals([(await served(world))[0], blocksOf(site), [...plaintext]], [edited, {}, []]);
      });
    }

    for (const edited of [[80], [80, 82], [HTTPS]]) {
      fullTest(
        `${title}: a port keeps its TLS while the edit to ${edited} is refused`,
        async () => {
          await using world = new World(kind, mode, CONFINED);
          const plaintext = await watchPlaintext(world);
          const site = await world.connect("a", service([80, 81]));
          await served(world);
          await world.publish(site, service(edited, { entry: FURTHER_HOST }));
          assertEquals(await served(world), [[80, 81], [80, 81]]);
          assertEquals(blocksOf(site), { [ENTRY]: "rejected", [RULE]: ENTRY });

          await world.publish(site, service(edited));
          assertEquals(
            [(await served(world))[0], blocksOf(site), [...plaintext]],
            [edited, {}, []],
          );
        },
      );
    }
  }
}

const SITES = { a: "10.1.0.1", b: "10.2.0.1", c: "10.3.0.1" };

type Site = keyof typeof SITES;

const EDITS = [[[80], [80, 81]], [[80, 81], [80]], [[80], [81]], [[HTTPS], [HTTPS, 80]]];

/** The site `a` is the owner. */
const ORDERS: Site[][] = [
  ["a", "b", "c"],
  ["b", "a", "c"],
  ["b", "c", "a"],
  ["a", "b"],
  ["b", "a"],
];

for (const kind of ["single", "replica"] as const) {
  for (const [before, after] of EDITS) {
    for (const order of ORDERS) {
      fullTest(
        `${kind}: ${order} change a shared host's ports from ${before} to ${after}`,
        async () => {
          await using world = new World(kind, "merge", CONFINED);
          const plaintext = await watchPlaintext(world);
          const streams = new Map<Site, SiteStream>();
          for (const site of order.toSorted()) {
            streams.set(
              site,
              await world.connect(site, service(before!, { address: SITES[site] })),
            );
            await served(world);
          }
          for (const site of order) {
            await world.publish(streams.get(site)!, service(after!, { address: SITES[site] }));
            await served(world);
            assertEquals([...plaintext], [], `after the edit of ${site}`);
          }
          assertEquals(await served(world), [after, after!.filter((one) => one !== HTTPS)]);
          assertEquals(Array.from(streams.values(), blocksOf), order.map(() => ({})));
          assertEquals([...plaintext], []);
        },
      );
    }
  }
}
