import { assert, assertEquals } from "@std/assert";
import { withVirtualIps } from "../../../lib/sources/ingest/virtual_ips.ts";
import { hasAllocatedAddress } from "../../../lib/base/model/auto_address.ts";
import { TUNNEL_ANNOTATION } from "../../../lib/base/model/tunnel.ts";
import { standInFor } from "../../../lib/sources/receiver/single/tunnel/stand_ins.ts";
import { claimsOfResource } from "../../../lib/sources/grants/claims.ts";
import { decodeEntry } from "../../../lib/base/wire/decode_entry.ts";
import { entry } from "../../sites/tunnel/objects.ts";

const V4 = "250.78.191.85";
const V6 = "fd70:696e:6e61::fa4e:bf55";
const hosts = ["db.test"];

function served(address: string, addresses: string[], isIpv6Mesh = false, annotations = {}) {
  const ports = [{ name: "tcp", number: 5432, protocol: "TCP" }];
  const sent = entry({ hosts, ports, addresses, endpoints: [{ address }] }, { annotations });
  const claims = claimsOfResource("ServiceEntry", sent, "svc.cluster.local");
  return decodeEntry(withVirtualIps(sent, claims, isIpv6Mesh))!.entry.addresses;
}

Deno.test("a virtual IP gets its IPv6 form only where clients use IPv6", () => {
  for (const sent of [[], [V4]]) {
    assertEquals(served("192.0.2.1", sent), [V4]);
    assertEquals(served("2001:db8::5", sent), [V4, V6]);
    assertEquals(served("192.0.2.1", sent, true), [V4, V6]);
    assertEquals(served("2001:db8::5", sent, false, { [TUNNEL_ANNOTATION]: "true" }), [V4]);
    assertEquals(served(standInFor("fra", "192.0.2.1"), sent), [V4]);
  }
  assertEquals(served("2001:db8::5", ["198.18.0.1"], true), ["198.18.0.1"]);
});

Deno.test("no other address passes as allocated beside a service's own", () => {
  const isAllocated = (...addresses: string[]) =>
    hasAllocatedAddress({ namespace: "shop", hosts, addresses });
  assert(isAllocated(V4, V6));
  assert(!isAllocated(V4, "fd70:696e:6e61::1"));
  assert(!isAllocated(V4, V6, "10.96.0.1"));
  assert(!isAllocated("10.96.0.1", "fd70:696e:6e61::a60:1"));
});
