import { assertEquals, assertMatch } from "@std/assert";
import { whyConnected } from "../../../lib/app/cli/sites/revoke/replicas.ts";
import { appliedOf, hasApplied } from "../../../lib/sites/enrol/applied.ts";
import { sourcesUnder } from "../../../lib/sites/fleet/dns_names.ts";
import { abandoned } from "../../../lib/kubernetes/replica/tunnel/records.ts";

const source = "spiffe://example.org/edge/fra";

Deno.test("revoke: an earlier revocation does not confirm a later one, or another site's", () => {
  const applied = appliedOf([{ format: 1, source, revoked: { at: 5, keys: [], remove: false } }]);
  assertEquals([4, 5, 6].map((at) => hasApplied(applied, { source, at })), [true, true, false]);
  assertEquals(hasApplied(applied, { source: `${source}2`, at: 5 }), false);
});

Deno.test("revoke: a source with the same short name is covered only if it has a certificate", () => {
  assertEquals(sourcesUnder(source, [{ source: "fra" }]), [source]);
  const certified = { source: "fra", certificateExpires: "2030-01-01T00:00:00Z" };
  assertEquals(sourcesUnder(source, [certified]), [source, "fra"]);
});

Deno.test("revoke: a tunnel on a silent replica of 0.3.0 counts until that must have closed it", () => {
  const since = new Date(0).toISOString();
  const counters = { connections: 1, totalConnections: 1, failedConnections: 0 };
  const status = { state: "up", since, ...counters, bytesToSite: 0, bytesFromSite: 0 } as const;
  const record = {
    source,
    holder: "old/1",
    address: "127.0.0.1",
    listening: [],
    taken: [],
    status,
  };
  const contact = { source, isConnected: false, tunnel: abandoned(record, since).status };
  assertMatch(whyConnected({ ...contact, tunnel: status }, new Set(), 0)!, /still up/);
  assertMatch(whyConnected(contact, new Set(), 189_000)!, /replica old had its tunnel.* in 1 s/);
  assertEquals(whyConnected(contact, new Set(), 190_000), undefined);
  assertEquals(whyConnected(contact, new Set(["old"]), 0), undefined);
});
