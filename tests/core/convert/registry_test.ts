import { assert, assertEquals } from "@std/assert";
import { RECEIVE_RULES, RULES } from "./all_rules.ts";
import { docAnchor } from "../../../lib/core/convert/rules/rule.ts";
import { CONFLICT_RULES } from "../../../lib/sources/merge/conflict_findings.ts";
import { KUBERNETES_RULES } from "../../../lib/kubernetes/sink/findings.ts";
import { sources } from "../../source_files.ts";

const text = Deno.readTextFileSync(new URL("../../../docs/reference/rules.md", import.meta.url));
const sections = new Map(
  text.split(/^### /m).slice(1).map((
    section,
  ) => [section.slice(0, section.indexOf("\n")), section]),
);

/** These paths have collection names, labels and annotations that look like rule ids. */
const NOT_SCANNED = [
  "lib/core/protocol/",
  "lib/kubernetes/sink/",
  "lib/base/model/workload_health.ts",
];

/** The rule ids that appear in the source. */
const named = sources("lib").filter(({ path }) => !NOT_SCANNED.some((one) => path.startsWith(one)))
  .flatMap(({ text }) =>
    [...text.matchAll(/"((?:istio|pinnace|receive|view)\/[a-z][a-z-]+)"/g)].map(([, id]) => id!)
  ).concat(KUBERNETES_RULES.map(({ id }) => id));

/** The conversion, ingest and sink rules. Combined here because conversion imports neither. */
const everyRule = [...RULES, ...RECEIVE_RULES, ...CONFLICT_RULES, ...KUBERNETES_RULES];

Deno.test("rules: the registry contains every conversion rule", () => {
  assert(RULES.length > 40, `${RULES.length}`);
  const known = new Set(RULES.map(({ id }) => id));
  const missing = sources("lib/core/convert").flatMap(({ text }) =>
    [...text.matchAll(/\bid: "((?:istio|pinnace)\/[a-z-]+)"/g)].map(([, id]) => id!)
  ).filter((id) => !known.has(id));
  assertEquals(missing, []);
});

Deno.test("rules: every receive/ rule is listed", () => {
  const listed = [...RECEIVE_RULES, ...CONFLICT_RULES].map(({ id }) => id);
  assertEquals(
    listed.toSorted(),
    [...new Set(named.filter((id) => id.startsWith("receive/")))].sort(),
  );
});

Deno.test("rules: view/ rules are documented as warnings with an example", () => {
  const views = [...sections.keys()].filter((id) => id.startsWith("view/"));
  assert(views.length > 25, `${views.length}`);
  for (const id of views) {
    assert(sections.get(id)!.includes("\n_warning_. "), id);
    assert(sections.get(id)!.includes("`"), `${id} has no example`);
  }
});

Deno.test("rules: each section states the severity and has an example", () => {
  for (const { id, severity } of everyRule) {
    const section = sections.get(id);
    assert(section?.includes(`_${severity}_`), `${id}: ${severity}`);
    assert(section!.includes("`"), `${id} has no example`);
  }
});

Deno.test("rules: anchors are unique", () => {
  assertEquals(new Set(everyRule.map(docAnchor)).size, everyRule.length);
});
