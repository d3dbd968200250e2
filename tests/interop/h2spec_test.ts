// timing: light
/** Runs h2spec against a Pinnace process. */
import { assert, assertEquals } from "@std/assert";
import { load } from "js-yaml";
import { binary, interopTest } from "./lib/binaries.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { ORDERS } from "./lib/services.ts";

interface Deviations {
  readonly cases: readonly string[];
  readonly why: string;
}

/** `overtaken` means that the response closed the stream before the frame under test arrived. */
type Outcome = "passed" | "failed" | "skipped" | "overtaken";

type Report = ReadonlyMap<string, { readonly outcome: Outcome; readonly output: string }>;

/** Number of times that a section runs until an overtaken case has a verdict. */
const TRIES = 10;

/**
 * The last frame of a response without a body. A reset follows the headers if the request has not
 * ended: https://www.rfc-editor.org/rfc/rfc9113#section-8.1
 */
const RESPONSE_END = /^(HEADERS Frame .*flags:0x05|RST_STREAM Frame )/;

interopTest(
  "h2spec: fails only the cases in h2spec/deviations.yaml, and Pinnace survives",
  ["h2spec"],
  async () => {
    await using pinnace = await Pinnace.start({ services: [ORDERS] });
    const known = load(
      await Deno.readTextFile(new URL("h2spec/deviations.yaml", import.meta.url)),
    ) as Record<"failed" | "skipped", Deviations[]>;
    const documented = (kind: "failed" | "skipped") =>
      known[kind].flatMap(({ cases }) => cases).sort();
    assert([...known.failed, ...known.skipped].every(({ why }) => why.length > 0));

    const report = await runH2spec(pinnace.address, []);
    const having = (...outcomes: Outcome[]) =>
      [...report.keys()].filter((name) => outcomes.includes(report.get(name)!.outcome));
    assert(having("passed").length > 120, `${having("passed").length} cases passed`);
    assertEquals(having("skipped").sort(), documented("skipped"), "skipped");
    const failed: string[] = [];
    for (const name of having("failed", "overtaken")) {
      const passes = !documented("failed").includes(name) &&
        report.get(name)!.outcome === "overtaken" &&
        await passesWhenConclusive(pinnace.address, name);
      if (!passes) failed.push(name);
    }
    const output = failed.map((name) => `${name}: ${report.get(name)!.output}`).join("\n");
    assertEquals(failed.sort(), documented("failed"), output);
    await pinnace.stop();
  },
);

/** An overtaken case has tested nothing. Its first other outcome is final. */
async function passesWhenConclusive(address: string, name: string): Promise<boolean> {
  const section = name.slice(0, name.indexOf(" "));
  for (let attempt = 0; attempt < TRIES; attempt++) {
    const report = await runH2spec(address, [section]);
    const outcome = report.get(name)?.outcome;
    if (outcome !== "overtaken") return outcome === "passed";
  }
  return false;
}

/** Runs the strict suite, or only `sections`. Returns the outcomes by section and title. */
async function runH2spec(address: string, sections: readonly string[]): Promise<Report> {
  const [host, port] = address.split(":") as [string, string];
  const file = await Deno.makeTempFile({ prefix: "pinnace-h2spec-" });
  try {
    const { stdout } = await new Deno.Command(binary("h2spec"), {
      args: [
        ...["--strict", "--timeout", "3", "--host", host, "--port", port, "--junit-report", file],
        ...sections,
      ],
      stdout: "piped",
      stderr: "piped",
    }).output();
    const xml = await Deno.readTextFile(file);
    assert(xml !== "", `h2spec wrote no report:\n${new TextDecoder().decode(stdout).slice(-2000)}`);
    return readReport(xml);
  } finally {
    await Deno.remove(file);
  }
}

function readReport(xml: string): Report {
  const cases = xml.matchAll(
    /<testcase package="([^"]*)" classname="([^"]*)"[^>]*>(.*?)<\/testcase>/gs,
  );
  return new Map([...cases].map(([, section, title, body]) => [
    `${section} ${title}`,
    { outcome: outcomeOf(body!), output: body!.trim() },
  ]));
}

/** The last line of an error is the actual result. The lines before it are the expected results. */
function outcomeOf(body: string): Outcome {
  if (body.includes("<skipped>")) return "skipped";
  const error = /<error>(.*)<\/error>/s.exec(body)?.[1];
  if (error === undefined) return "passed";
  const actual = error.trim().split("\n").at(-1)!;
  const closed = error.includes("Connection closed\n");
  if (closed && actual.includes("connection reset by peer")) return "passed";
  return RESPONSE_END.test(actual) ? "overtaken" : "failed";
}
