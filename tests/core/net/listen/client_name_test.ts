import { assertEquals } from "@std/assert";
import {
  clientOfAddress,
  clientOfCertificate,
} from "../../../../lib/core/net/listen/client_name.ts";

Deno.test("client name: an IPv4 address, however it is written, or an IPv6 /64", () => {
  const names = {
    "192.0.2.1": "192.0.2.1",
    "::ffff:192.0.2.1": "192.0.2.1",
    "::ffff:c000:202": "192.0.2.2",
    "2001:db8:0:1::7": "2001:db8:0:1::/64",
    "2001:DB8:0:1:a:b:c:d": "2001:db8:0:1::/64",
    "2001:db8::1": "2001:db8::/64",
    "fe80::1%br-lan.2": "fe80::/64",
    "::1": "::1",
    "unix:/run/a.sock": "unix:/run/a.sock",
  };
  assertEquals(Object.keys(names).map(clientOfAddress), Object.values(names));
});

Deno.test("client name: a certificate's first URI, or else its first DNS name", () => {
  assertEquals(clientOfCertificate({ uris: ["spiffe://a/b"], dnsNames: ["c"] }), "spiffe://a/b");
  assertEquals(clientOfCertificate({ uris: [], dnsNames: ["c", "d"] }), "c");
  assertEquals(clientOfCertificate({ uris: [], dnsNames: [] }), undefined);
});
