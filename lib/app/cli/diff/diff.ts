/** `pinnace diff`: compares the resources of two configurations, snapshots or running instances. */
import { AdminError, type AdminOptions } from "../admin/client.ts";
import { withServedReplacements } from "./replacements.ts";
import { type DiffReport, diffReport } from "./report.ts";
import { type DiffSide, readSide, SideError } from "./side.ts";
import { diffLines } from "./text.ts";
import { errorText, safeJson, type Screens } from "../output/terminal.ts";

/** Exit codes follow diff(1), except that a failure is 3 because 2 means a usage error. */
const DIFF_EXIT = { equal: 0, different: 1, failure: 3 } as const;

export interface DiffOutput {
  readonly format: "text" | "json";
  /** Whether the text shows the objects that services generate too. */
  readonly verbose?: boolean | undefined;
}

export interface DiffOptions extends DiffOutput, Omit<AdminOptions, "config" | "admin"> {
  readonly old: string;
  readonly new: string;
}

/** Prints the differences and returns one of {@link DIFF_EXIT}. */
export function diff(options: DiffOptions, screens: Screens): Promise<number> {
  return compare((side) => readSide(options[side], options), options, screens);
}

/** Like {@link diff}, but loads sides with `read`, which may throw SideError or AdminError. */
export function compare(
  read: (side: "old" | "new") => Promise<DiffSide>,
  output: DiffOutput,
  screens: Screens,
): Promise<number> {
  const make = async () => {
    const sides = [await read("old"), await read("new")] as const;
    const remarks = sides.flatMap(({ remarks = "" }) => remarks.split(/(?<=\n)/));
    await screens.err.write([...new Set(remarks)].join(""));
    const [before, after] = sides;
    return diffReport(withServedReplacements(before, after), withServedReplacements(after, before));
  };
  return printReport(make, output, screens);
}

/** Prints a report, or the SideError or AdminError of `make`. Returns one of {@link DIFF_EXIT}. */
export async function printReport(
  make: () => Promise<DiffReport>,
  { format, verbose = false }: DiffOutput,
  { out, err }: Screens,
): Promise<number> {
  let report;
  try {
    report = await make();
  } catch (error) {
    if (!(error instanceof SideError || error instanceof AdminError)) throw error;
    await err.write(errorText(error));
    return DIFF_EXIT.failure;
  }
  const text = format === "json"
    ? safeJson(report, 2)
    : diffLines(report, { colours: out.colours, verbose }).join("\n");
  await out.write(`${text}\n`);
  return report.equal ? DIFF_EXIT.equal : DIFF_EXIT.different;
}
