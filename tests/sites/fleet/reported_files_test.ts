import { assert, assertEquals } from "@std/assert";
import { RESTART_KEYS } from "../../../lib/base/model/fleet.ts";
import { contactsOf, recordOf } from "../../../lib/kubernetes/replica/lease_records.ts";
import { ANNOTATIONS, taken } from "../../../lib/kubernetes/replica/lease_rules.ts";
import { boundReport, MAX_REPORT_BYTES, parseReport } from "../../../lib/sites/fleet/report.ts";
import { readFiles } from "../../../lib/sites/fleet/reported_files.ts";
import { ContactBook } from "../../../lib/sources/receiver/single/contact_book.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { reportWith } from "./reports.ts";

const digest = "a".repeat(64);
const CONFIRMED = { digest, isConfirmed: true };

Deno.test("reported files: only a digest without any obstacle is confirmed", () => {
  assertEquals(readFiles({ ...CONFIRMED, more: 1 }), CONFIRMED);
  for (const more of [{ obstacle: "new" }, { isConfirmed: "yes" }, { isConfirmed: undefined }]) {
    assertEquals(readFiles({ ...CONFIRMED, ...more }), { digest, isConfirmed: false });
  }
  assertEquals(readFiles({ ...CONFIRMED, digest: "<b>" }), { isConfirmed: false });
  assertEquals(readFiles([]), undefined);
});

Deno.test("reported files: only known keys can need a restart, and each counts once", () => {
  const files = readFiles({ ...CONFIRMED, needsRestart: ["admin", "<b>", "admin", 1, "listen"] });
  assertEquals(files, { ...CONFIRMED, needsRestart: ["listen", "admin"] });
  assertEquals(readFiles({ ...CONFIRMED, needsRestart: {} }), CONFIRMED);
});

Deno.test("reported files: they stay in a report that is full", () => {
  const problems = Array(50).fill({ severity: "error", message: "é".repeat(400) });
  const files = { ...CONFIRMED, needsRestart: RESTART_KEYS };
  const text = JSON.stringify(boundReport({ ...reportWith({ files }), problems }));
  assert(new TextEncoder().encode(text).length <= MAX_REPORT_BYTES);
  assertEquals(parseReport(text)?.files, files);
});

Deno.test("reported files: a single receiver does not carry them over to the next stream", () => {
  let report = reportWith({ files: CONFIRMED });
  const book = new ContactBook({
    clock: new FakeClock(),
    isKnown: () => true,
    streams: () => [{ source: "fra", contact: { lastReceived: 0, sendsReports: true, report } }],
  });
  assertEquals(book.read().get("fra")?.report, report);
  report = undefined;
  assertEquals(book.read().get("fra")?.report, reportWith());
});

Deno.test("reported files: a Lease has them for one stream, also if 0.7.0 takes it next", () => {
  const label = { process: "a".repeat(36), id: "b".repeat(36) };
  const claim = { name: "fra", owner: "fra", namedBy: "uri", label, replica: "r", holder: "r/1" };
  const annotate = (lease, annotations) => ({
    ...lease,
    metadata: { ...lease.metadata, annotations: { ...lease.metadata.annotations, ...annotations } },
  });
  const reportIn = (lease) => contactsOf(new Map([["fra", recordOf(lease)]]), 0)[0]!.report;
  const files = { [ANNOTATIONS.files]: JSON.stringify({ term: 0, ...CONFIRMED }) };
  const report = { [ANNOTATIONS.report]: JSON.stringify(reportWith()) };
  const first = annotate(taken(undefined, claim, 0), { ...report, ...files });
  assertEquals(reportIn(first), reportWith({ files: CONFIRMED }));
  const second = taken(first, claim, 0);
  assertEquals(reportIn(second), reportWith());
  assertEquals(reportIn(annotate(second, files)), reportWith());
});
