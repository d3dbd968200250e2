import { assertEquals } from "@std/assert";
import { findingsOf } from "./cluster_case.ts";

/** Returns the message and hint of each finding about one entry of `sinks`. */
function messages(entry: string): string[] {
  return findingsOf(`sinks: [${entry}]\n`).map((line) =>
    line.replace(/^.*?error: | \[[^[]*$/g, "")
  );
}

const HOW = "write `kubernetes: { kubeconfig: … }`, or `kubernetes: {}` for the defaults";

Deno.test("sink entry: shows how to write a kind's key that is not a mapping", () => {
  assertEquals(messages("{ kubernetes: }"), [`\`kubernetes\` is empty; ${HOW}`]);
  assertEquals(messages("{ kubernetes: true }"), [
    `\`kubernetes\` must be a mapping, not true; ${HOW}`,
  ]);
  assertEquals(messages("{ kubernetes: a/b }"), [
    `\`kubernetes\` must be a mapping, not "a/b"; ${HOW}`,
  ]);
});

Deno.test("sink entry: says where a misplaced key belongs", () => {
  const move =
    "`kubeconfig` is not allowed here; move it into `kubernetes`: `kubernetes: { kubeconfig: … }`";
  assertEquals(messages("{ kubernetes: {}, kubeconfig: k }"), [move]);
  assertEquals(messages("{ name: a, kubeconfig: k }"), [
    `\`kubernetes\` is required; ${HOW}`,
    move,
  ]);
  assertEquals(messages("{ address: 'a:1', kubeconfig: k }"), [
    "unknown key `kubeconfig`; `kubeconfig` belongs to `kubernetes`",
  ]);
  assertEquals(
    messages("{ kubernetes: {}, address: 'a:1', tls: true }").map((text) => text.split(",")[0]),
    ["address", "tls"].map((key) =>
      `\`${key}\` is not allowed here; remove it: it does not apply to \`kubernetes\``
    ),
  );
});

Deno.test("sink entry: suggests the key that was misspelt, for each kind", () => {
  const cases = [
    ["{ kubernets: {} }", "kubernets", "kubernetes"],
    ["{ kubernetes: { kubeConfig: k } }", "kubeConfig", "kubeconfig"],
    ["{ adress: 'a:1' }", "adress", "address"],
  ] as const;
  for (const [entry, written, meant] of cases) {
    assertEquals(messages(entry).at(-1), `unknown key \`${written}\`; did you mean \`${meant}\`?`);
  }
});

Deno.test("sink entry: `context` needs `kubeconfig`, whose variables must be set", () => {
  const causes = (keys: string) =>
    messages(`{ kubernetes: { ${keys} } }`).map((text) => text.split(";")[0]);
  assertEquals(causes("context: a"), ["`context` needs `kubeconfig`"]);
  assertEquals(causes('kubeconfig: "${UNSET}"'), ["environment variable UNSET is not set"]);
  assertEquals(causes('kubeconfig: "${SET}", context: a'), []);
});
