import { assertEquals } from "@std/assert";
import { contactsOf } from "../../../lib/kubernetes/replica/lease_records.ts";

Deno.test("absent problems: a policy that any replica may have written is not called blocked", () => {
  const policy = { kind: "AuthorizationPolicy", name: "shop/pay" };
  const observed = ["AuthorizationPolicy shop/pay", "ServiceEntry shop/pay"].map((subject) => (
    { kind: "blocked", severity: "error", subject, message: "blocked (conflict): taken" }
  ));
  const now = Date.parse("2027-01-01T00:00:00Z");
  const subjectsWith = (holderIdentity?: string): string[] => {
    const renewTime = new Date(now).toISOString();
    const spec = { holderIdentity, renewTime, leaseDurationSeconds: 15 };
    const site = { source: "fra", owner: "fra", isContact: true, machine: "first", spec };
    const records = new Map([["fra", { ...site, observed, offers: { policies: [policy] } }]]);
    return contactsOf(records, now)[0].observed.map(({ subject }) => subject);
  };
  assertEquals(subjectsWith("replica/1"), observed.map(({ subject }) => subject));
  assertEquals(subjectsWith(), ["ServiceEntry shop/pay"]);
});
