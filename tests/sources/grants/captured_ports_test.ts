import { assertEquals } from "@std/assert";
import { quickLaunch, Running } from "../../app/daemon/running.ts";
import { shows } from "../../app/admin/ui/site.ts";
import { freePort } from "../../interop/lib/ports.ts";

Deno.test("captured_ports: a grant also takes the address from an entry that is not edited", async () => {
  const address = `127.0.0.1:${freePort()}`;
  const config = (fields: string[]) => {
    const from = [{ source: "fra", confined: true, namespaces: ["shop"], fields }];
    return `receive: ${JSON.stringify({ address, from })}\nservices: []\n`;
  };
  await using receiver = await Running.start(quickLaunch(), config(["ServiceEntry.*"]));
  const services = ["old-db", "other"].map((name) => (
    { name, namespace: "shop", ports: ["6379/TCP"], endpoints: ["192.0.2.1"], addresses: [] }
  ));
  await using _edge = await Running.start(
    quickLaunch(),
    `instance: fra\nsinks: ["${address}"]\nservices: ${JSON.stringify(services)}\n`,
  );
  await shows(receiver, "service?name=shop/old-db", /addresses \d/);

  await receiver.write(config(["ServiceEntry.capture.6379.old_db.shop.svc.cluster.local"]));
  await shows(
    receiver,
    "service?name=shop/old-db",
    /^(?!.*addresses \d).*cluster\.local ports 6379/,
  );
  await shows(receiver, "service?name=shop/other", /addresses \d/);
  assertEquals((await receiver.status()).blocked, undefined);
});
