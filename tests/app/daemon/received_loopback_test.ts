import { assertEquals } from "@std/assert";
import { receivedObjects } from "../../../lib/app/daemon/received_loopback.ts";
import { MCP_RESOURCE_TYPE_URL } from "../../../lib/base/model/kind.ts";
import { Collection } from "../../../lib/core/snapshot/collection.ts";
import { entryResource } from "../../core/safety/resolve/entries.ts";
import { LoopbackObjects } from "../../../lib/core/snapshot/loopback_objects.ts";

Deno.test("received loopback: finds an endpoint that came from another machine or leaves this one", () => {
  const spec = { hosts: ["a"], resolution: "STATIC", endpoints: [{ address: "127.0.0.1" }] };
  const empty = Collection.empty(MCP_RESOURCE_TYPE_URL);
  const entries = empty.patch([entryResource(spec, "shop/a")], []);
  const snapshot = {
    collections: new Map([["ServiceEntry", entries], ["WorkloadEntry", empty]]),
    origins: new Map([["ServiceEntry", new Map([["shop/a", { version: "fra" }]])]]),
    settings: { receive: {} },
  };
  const found = (address, leaving = []) =>
    receivedObjects(snapshot, new LoopbackObjects(), () => new Map([["fra", address]]), leaving)
      .map(({ name, isLeaving }) => [name, isLeaving]);
  assertEquals(found("10.0.0.5"), [["shop/a", false]]);
  assertEquals(found("::ffff:127.0.0.1"), []);
  assertEquals(found("127.0.0.1", [{ kind: "ServiceEntry", name: "shop/a" }]), [["shop/a", true]]);
});
