import { assertEquals } from "@std/assert";
import { typeUrlResolver } from "../../../lib/core/protocol/resolve.ts";
import { SotwMachine } from "../../../lib/core/protocol/xds/sotw.ts";
import { snapshotOf } from "./fixtures.ts";
import { SotwPeer } from "./models/model_peers.ts";

Deno.test("routes are pushed after the entries and rules that are queued with them", () => {
  const machine = new SotwMachine({ prefix: "", resolver: typeUrlResolver() });
  const urlOf = (kind: string) => `networking.istio.io/v1/${kind}`;
  for (const kind of ["VirtualService", "ServiceEntry", "DestinationRule"]) {
    const peer = new SotwPeer({ type: urlOf(kind), complete: true }, { all: true, names: [] });
    machine.receive(peer.connect(false)!);
  }
  machine.retarget(snapshotOf({ ServiceEntry: { a: "1" }, VirtualService: { a: "1" } }));
  const order = Array.from({ length: 3 }, () => machine.next()!.type);
  assertEquals(order, ["ServiceEntry", "DestinationRule", "VirtualService"].map(urlOf));
});
