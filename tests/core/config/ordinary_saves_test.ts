/** What `validate` accepts, a running instance applies, or refuses as docs/reference/safety.md says. */
import { assert, assertEquals } from "@std/assert";
import fc from "../../fast_check.ts";
import { runs } from "../../scale.ts";
import {
  declared,
  edit,
  edited,
  FILES,
  keyOf,
  MAIN,
  type Model,
  START,
  textOf,
} from "./testdata/everyday_edits.ts";
import { Instance, servedBy, WRITERS } from "./testdata/saving_instance.ts";

const style = fc.record({
  writer: fc.constantFrom(...WRITERS),
  hasNewline: fc.boolean(),
  hasCrlf: fc.constantFrom(false, false, true),
  hasBom: fc.constantFrom(false, false, true),
});

type Style = typeof style extends fc.Arbitrary<infer Value> ? Value : never;

const PLAIN: Style = { writer: "editor", hasNewline: true, hasCrlf: false, hasBom: false };

function styled(text: string, { hasNewline, hasCrlf, hasBom }: Style): string {
  const ended = hasNewline ? text : text.trimEnd();
  return (hasBom ? "\ufeff" : "") + (hasCrlf ? ended.replaceAll("\n", "\r\n") : ended);
}

interface Change {
  readonly before: Model;
  readonly after: Model;
  readonly oldText: string;
  readonly newText: string;
  readonly file: string;
  readonly writer: Style["writer"];
}

/** Returns the rules by which the manual lets an instance refuse the change of a file. */
function documentedRefusals({ before, after, oldText, newText, file, writer }: Change): string[] {
  const keys = declared(after).map(keyOf);
  const lost = declared(before).filter((item) => !keys.includes(keyOf(item)));
  const lostHere = lost.filter((item) => item.file === file);
  const isWhole = writer === "rename";
  const mayDropKey = isWhole && /^kind: /m.test(newText);
  const lostNewline = oldText.endsWith("\n") && !newText.endsWith("\n");
  const lostInclude = file === MAIN && before.include === "folder" && after.include !== "folder";
  const isPrefix = writer !== "stopped" && oldText.startsWith(newText);
  const isCut = lostHere.length > 0 || lostInclude || isPrefix;
  const refusals = {
    "config/cut-off": lostNewline && isCut,
    "config/services-gone": !mayDropKey && !newText.includes("services:") &&
      lostHere.some(({ form }) => form === "service"),
    "config/manifests-gone": !isWhole && lostHere.length > 0 && newText.includes("# apiVersion"),
    "config/include-gone": !mayDropKey && lostInclude && after.include === "absent" &&
      lost.some((item) => item.file !== MAIN),
  };
  return Object.entries(refusals).filter(([, applies]) => applies).map(([rule]) => rule);
}

/** Does to the text what the hint says. */
function followRemedy(text: string, hint: string): string {
  if (hint.endsWith("add a newline at its end")) return `${text}\n`;
  const written = /(?:write|add the document) `([^`]+)`/.exec(hint)![1]!;
  const [, bom, rest] = /^(\ufeff?)(.*)$/s.exec(text)!;
  const isBeforeManifest = rest!.startsWith("apiVersion");
  return `${bom}${written}\n${isBeforeManifest ? "---\n" : ""}${rest}`;
}

Deno.test("saves: every everyday edit applies, or has a documented refusal whose remedy works", async () => {
  const steps = fc.array(fc.tuple(edit, style), { minLength: 4, maxLength: 12 });
  await fc.assert(
    fc.property(steps, (edits) => {
      const start = Object.fromEntries(FILES.map((file) => [file, textOf(START, file)]));
      using instance = new Instance(start);
      let earlier = START;
      let before = START;
      for (const [change, style] of edits) {
        let after = edited(before, earlier, change);
        const { writer } = style;
        const oldTexts = new Map(instance.texts);
        const touched = FILES.filter((file) => textOf(before, file) !== textOf(after, file));
        const texts = touched.map((file) => [file, styled(textOf(after, file), style)]);
        let errors = instance.save(Object.fromEntries(texts), writer);
        for (let remedies = 0; errors.length > 0; remedies++) {
          assert(remedies < 6, `the remedies do not end ${JSON.stringify(errors)}`);
          const { rule, position, hint } = errors[0]!;
          const file = FILES.find((name) => instance.folder.at(name) === position?.file)!;
          const newText = instance.texts.get(file)!;
          const oldText = oldTexts.get(file)!;
          // The remedy is written in place, so a further refusal may be one for such writes.
          const how = remedies === 0 ? writer : "editor";
          const allowed = documentedRefusals({
            before,
            after,
            oldText,
            newText,
            file,
            writer: how,
          });
          assert(allowed.includes(rule), `${JSON.stringify(errors[0])} is not among [${allowed}]`);
          if (rule === "config/include-gone") after = { ...after, include: "empty" };
          if (rule === "config/services-gone") {
            after = { ...after, explicit: [...after.explicit, file] };
          }
          errors = instance.save({ [file]: followRemedy(newText, hint!) }, PLAIN.writer);
        }
        instance.assertCurrent();
        earlier = before;
        before = after;
      }
    }),
    runs(400),
  );
});

const service = (name: string) =>
  `  - name: ${name}\n    ports: [80]\n    endpoints: [192.0.2.1]\n`;
const A = `services:\n${service("a")}`;
const B = `services:\n${service("b")}`;
const AB = A + service("b");
const RULE = "{ apiVersion: networking.istio.io/v1, kind: DestinationRule, " +
  "metadata: { name: a }, spec: { host: a.example.org } }\n";
const INCLUDE = "include: [b.yaml]\n";
const OTHER = "{ apiVersion: v1, kind: Service }\n";

/** The text before and after a save, and the rule that refuses it in place and after a rename. */
const CASES: Record<string, [string, string, string?, string?]> = {
  "adds a service without a final newline": [A, AB.trimEnd()],
  "drops only the final CRLF": [A.replaceAll("\n", "\r\n"), A.trimEnd().replaceAll("\n", "\r\n")],
  "removes a service and the final newline": [AB, B.trimEnd(), "config/cut-off", "config/cut-off"],
  "removes a service, with no final newline before": [AB.trimEnd(), A.trimEnd()],
  "cuts off the last value": [
    `${A}instance: edge\n`,
    `${A}instance: ed`,
    "config/cut-off",
    "config/cut-off",
  ],
  "leaves a blank key": [`${A}push:\n  quiet: 1s\n`, `${A}push:\n`, "config/cut-off"],
  "removes the last manifest": [`${A}---\n${RULE}`, A],
  "leaves only another API's object": [`${OTHER}---\n${RULE}`, OTHER, "config/manifests-gone"],
  "leaves only manifests": [`${A}---\n${RULE}`, RULE, "config/services-gone"],
  "leaves only settings": [A, "instance: edge\n", "config/services-gone", "config/services-gone"],
  "moves its services to an included file": [B, INCLUDE],
  "takes in the included services": [INCLUDE + A, AB],
  "drops include": [INCLUDE + A, A, "config/include-gone", "config/include-gone"],
  "drops include, but has manifests": [`${INCLUDE}---\n${RULE}`, RULE, "config/include-gone"],
  "is empty": [A, "", "config/empty", "config/empty"],
};

for (const [how, [before, after, inPlace, renamed]] of Object.entries(CASES)) {
  Deno.test(`saves: a file that ${how}`, () => {
    for (const [writer, rule] of [["editor", inPlace], ["rename", renamed]] as const) {
      using instance = new Instance({ [MAIN]: before, "b.yaml": B });
      const served = servedBy(instance.reader);
      const errors = instance.save({ [MAIN]: after }, writer);
      assertEquals(errors.map((error) => error.rule), rule === undefined ? [] : [rule], writer);
      if (rule === undefined) instance.assertCurrent();
      else assertEquals(servedBy(instance.reader), served);
    }
  });
}

Deno.test("saves: a file that is found at a start counts as written in place", () => {
  using instance = new Instance({ [MAIN]: `${A}---\n${RULE}` });
  assertEquals(instance.save({ [MAIN]: A }, "stopped"), []);
  instance.assertCurrent();
  const errors = instance.save({ [MAIN]: RULE }, "stopped");
  assertEquals(errors.map(({ rule }) => rule), ["config/services-gone"]);
  assertEquals(instance.save({ [MAIN]: RULE }, "rename"), []);
  instance.assertCurrent();
});

Deno.test("saves: a refusal ends when the services appear in another file", () => {
  using instance = new Instance({ [MAIN]: INCLUDE + A, "b.yaml": B });
  assertEquals(instance.save({ [MAIN]: INCLUDE }, "editor").length, 1);
  assertEquals(instance.save({ "b.yaml": AB }, "editor"), []);
  instance.assertCurrent();
});
