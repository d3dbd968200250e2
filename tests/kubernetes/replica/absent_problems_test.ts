import { assertEquals, assertMatch } from "@std/assert";
import { withAbsentBlocks } from "../../../lib/kubernetes/replica/absent_blocks.ts";
import { contactsOf } from "../../../lib/kubernetes/replica/lease_records.ts";
import { ObjectIndex } from "../../../lib/kubernetes/sink/live/object_index.ts";
import { summarizeLive } from "../../../lib/kubernetes/sink/live/objects.ts";
import { compareFiles } from "../../../lib/sites/fleet/file_comparison.ts";
import { buildFleet } from "../../../lib/sites/fleet/fleet.ts";
import { reportWith } from "../../sites/fleet/reports.ts";

const NOW = Date.parse("2027-01-01T00:00:00Z");
const POLICY = "AuthorizationPolicy";
const FILES = { digest: "d", isConfirmed: true };
const HOST = "pay.shop.svc.cluster.local";

function live(kind: string, owner: string | undefined, spec = {}, annotations = {}) {
  const labels = owner ? { "pinnace/owner": owner } : {};
  const metadata = { namespace: "shop", name: "pay", uid: kind, resourceVersion: "1" };
  return summarizeLive(kind, { metadata: { ...metadata, labels, annotations }, spec });
}

/** Returns the disconnected site fra, as the fleet has it with these objects in the cluster. */
function judged(lease, present, unread: string[] = []) {
  const record = { role: "owner", source: "fra", owner: "fra", isContact: true, spec: {} };
  const fields = { machine: "first", writtenTo: ["shop"], observed: [] };
  const records = new Map([
    ["fra", { ...record, ...fields, report: reportWith(), files: FILES, ...lease }],
  ]);
  const objects = new ObjectIndex();
  for (const one of present) objects.observe(one);
  const has = ({ kind }) => !unread.includes(kind);
  const view = { objects, has, clusterDomain: "svc.cluster.local" };
  const contacts = withAbsentBlocks(contactsOf(records, NOW), records, NOW, view);
  return buildFleet(contacts, [], NOW).sites[0];
}

Deno.test("absent problems: a waiting policy is blocked until the cluster has it", () => {
  const resource = { name: "shop/pay", version: "own", bytes: new Uint8Array() };
  const offers = { policies: [{ kind: POLICY, name: "shop/pay", resource }] };
  const subject = `${POLICY} shop/pay`;
  const blocked = (message: string) => [{ kind: "blocked", severity: "error", subject, message }];
  const conflict = blocked("blocked (conflict): taken");
  const subjects = (observed, owner, version, unread?) => {
    const policy = live(POLICY, owner, { action: "DENY" }, { "pinnace/version": version });
    return judged({ offers, observed }, [policy], unread).problems.map((one) => one.subject);
  };
  assertEquals(subjects(conflict, "ams", "other"), [subject]);
  assertEquals(subjects(conflict, "fra", "other"), [subject], "only the label has passed");
  assertEquals(subjects(conflict, "fra", "own"), []);
  assertEquals(subjects(conflict, "fra", "own", [POLICY]), [subject]);
  assertEquals(subjects([], "ams", "other"), [subject], "it was a copy when the site left");
  assertEquals(subjects(blocked("blocked (rejected): an edit"), "fra", "own"), [subject]);
});

Deno.test("absent problems: the wait names a taken host, and says what it could not read", () => {
  const entry = live("ServiceEntry", "fra", { hosts: [HOST] });
  const compared = (present, unread?) => compareFiles(judged({}, present, unread), FILES);
  assertMatch(compared([entry]).note, /before it left$/);
  assertMatch(
    compared([entry, live("Service", undefined)]).lacks,
    /ServiceEntry shop\/pay: .* the Kubernetes Service shop\/pay/,
  );
  for (const kind of ["ServiceEntry", "WorkloadEntry"]) {
    assertMatch(compared([entry], [kind]).lacks, new RegExp(`needs the right to list ${kind}`));
  }
  assertMatch(compared([entry], ["Service"]).note, /not known without the right to list Service/);
});
