/** A file that a full disk or a killed writer has cut is refused, however it was written. */
import { assert, assertEquals } from "@std/assert";
import { fullTest } from "../../scale.ts";
import { MAIN } from "./testdata/everyday_edits.ts";
import { Instance, servedBy, type Writer, WRITERS } from "./testdata/saving_instance.ts";

const service = (name: string, net: number) =>
  `  - name: ${name}\n    ports: [80]\n    endpoints:\n` +
  `      - 192.0.${net}.101\n      - 192.0.${net}.102\n`;
const services = (net: number) => `services:\n${service("a", net)}${service("b", net)}`;
const entry = (name: string, net: number) =>
  `apiVersion: networking.istio.io/v1\nkind: ServiceEntry\nmetadata: { name: ${name} }\nspec:\n` +
  `  hosts: [${name}.example.org]\n  resolution: STATIC\n` +
  "  ports: [{ number: 80, name: http, protocol: HTTP }]\n" +
  `  endpoints:\n    - address: 192.0.${net}.101\n    - address: 192.0.${net}.102\n`;
const manifests = (net: number) => `${entry("a", net)}---\n${entry("b", net)}`;

const OLD = 2;
const NEW = 3;
const CUT_OFF = ["config/cut-off"];

const rulesOf = (errors: readonly { rule: string }[]) => errors.map(({ rule }) => rule);

/** Returns the text up to the end of the last `end`. */
const cutAfter = (text: string, end: string) => text.slice(0, text.lastIndexOf(end) + end.length);

/** Returns the parts of `after` that change what is served, apart from those of whole lines. */
function servedParts(before: string, after: string, writer: Writer): string[] {
  using instance = new Instance({ [MAIN]: before });
  const good = servedBy(instance.reader);
  const served: string[] = [];
  for (let length = 0; length < after.length - 1; length++) {
    const part = after.slice(0, length);
    // Nothing tells such a part from a file that was meant to end there.
    if (part.endsWith("\n")) continue;
    const errors = instance.save({ [MAIN]: part }, writer);
    if (errors.length === 0) served.push(part);
    else {
      assertEquals(servedBy(instance.reader), good, part);
      assert(instance.restart().length > 0, `a restart ends the refusal of ${part}`);
      assertEquals(servedBy(instance.reader), good, part);
    }
    assertEquals(instance.save({ [MAIN]: before }, "rename"), []);
  }
  return served;
}

for (const [form, text] of Object.entries({ services, manifests })) {
  for (const writer of WRITERS) {
    for (const [what, net] of [["the same", OLD], ["changed", NEW]] as const) {
      fullTest(`cut files: ${what} ${form}, cut at every position (${writer})`, () => {
        const after = text(net);
        const served = servedParts(text(OLD), after, writer);
        // Only the previous bytes show a cut in the last value, if nothing else has changed.
        const isCompared = net === OLD && writer !== "stopped";
        const lastLine = after.lastIndexOf("\n", after.length - 2) + 1;
        assertEquals(served.filter((part) => isCompared || part.length <= lastLine), []);
        assertEquals(served.length > 0, !isCompared);
      });
    }
  }
}

for (const writer of WRITERS) {
  Deno.test(`cut files: the loss of a resource or of the last endpoints is refused (${writer})`, () => {
    for (const text of [services, manifests]) {
      const whole = text(NEW);
      const first = whole.slice(0, whole.indexOf(".102") + ".1".length);
      for (const part of [first, cutAfter(whole, ".101")]) {
        using instance = new Instance({ [MAIN]: text(OLD) });
        const good = servedBy(instance.reader);
        assertEquals(rulesOf(instance.save({ [MAIN]: part }, writer)), CUT_OFF);
        assertEquals(servedBy(instance.reader), good);
        assertEquals(instance.save({ [MAIN]: `${part}\n` }, writer), []);
        instance.assertCurrent();
      }
    }
  });

  Deno.test(`cut files: a file that had no final newline may lose anything (${writer})`, () => {
    using instance = new Instance({ [MAIN]: services(OLD).trimEnd() });
    assertEquals(
      instance.save({ [MAIN]: `services:\n${service("a", OLD)}`.trimEnd() }, writer),
      [],
    );
    instance.assertCurrent();
  });

  Deno.test(`cut files: an earlier service may lose endpoints with the newline (${writer})`, () => {
    using instance = new Instance({ [MAIN]: services(OLD) });
    const shorter = services(OLD).replace("      - 192.0.2.102\n", "").trimEnd();
    assertEquals(instance.save({ [MAIN]: shorter }, writer), []);
    instance.assertCurrent();
  });

  Deno.test(`cut files: a list of included files that is cut is refused (${writer})`, () => {
    using instance = new Instance({
      [MAIN]: "include:\n  - a.yaml\n  - b.yaml\n",
      "a.yaml": `services:\n${service("a", OLD)}`,
      "b.yaml": `services:\n${service("b", OLD)}`,
    });
    const good = servedBy(instance.reader);
    assertEquals(rulesOf(instance.save({ [MAIN]: "include:\n  - a.yaml" }, writer)), CUT_OFF);
    assertEquals(servedBy(instance.reader), good);
  });
}

Deno.test("cut files: a refusal outlasts restarts, until the file changes", () => {
  const whole = `${services(OLD)}push:\n  quiet: 1s\n`;
  for (const part of [cutAfter(whole, ".10"), cutAfter(whole, "push:\n")]) {
    using instance = new Instance({ [MAIN]: whole });
    const good = servedBy(instance.reader);
    const [refusal] = instance.save({ [MAIN]: part }, "editor");
    for (const errors of [instance.restart(), instance.restart()]) {
      assertEquals(errors.map(({ rule, hint }) => [rule, hint]), [[
        "config/cut-off",
        refusal!.hint,
      ]]);
      assertEquals(servedBy(instance.reader), good);
    }
    assertEquals(instance.save({ [MAIN]: services(NEW) }, "stopped"), []);
    instance.assertCurrent();
  }
});

Deno.test("cut files: a broken file keeps its ending across restarts", () => {
  using instance = new Instance({ [MAIN]: services(OLD) });
  assertEquals(instance.save({ [MAIN]: "services: [" }, "stopped").length, 1);
  const errors = instance.save({ [MAIN]: cutAfter(services(OLD), ".101") }, "stopped");
  assertEquals(rulesOf(errors), CUT_OFF);
});

Deno.test("cut files: the first start with a store of 0.6.0 refuses nothing", () => {
  using instance = new Instance({ [MAIN]: services(OLD) });
  instance.put({ [MAIN]: cutAfter(services(OLD), ".101") });
  assertEquals(instance.restart({ isOldStore: true }), []);
  instance.assertCurrent();
});
