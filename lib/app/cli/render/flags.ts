/** Command-line flags of `pinnace render`. */
import type { Command } from "commander";
import type { ClientKind } from "../../../base/model/settings.ts";
import type { ProbeFormat } from "../probe/flags.ts";
import { withExamples } from "../examples.ts";
import type { Exit } from "../exit.ts";
import { choiceOption, collect } from "../flags.ts";
import { requiredFiles, sortArguments, withFiles } from "../input/flags.ts";

interface RenderFlags {
  readonly as?: ClientKind;
  readonly kind?: readonly string[];
  readonly collection?: readonly string[];
  readonly type?: readonly string[];
  readonly resource?: readonly string[];
  readonly format?: ProbeFormat;
  readonly resolve?: boolean;
}

/** Flags that apply only to Istio objects, and flags that apply only to xDS resources. */
const ISTIO_FLAGS = ["kind", "collection"] as const;
const XDS_FLAGS = ["type", "resource", "resolve"] as const;

export function addRenderCommand(program: Command, exit: Exit): void {
  const command = withExamples(
    addRenderOptions(withFiles(program.command("render"))),
    ["Print all Istio objects", "render pinnace.yaml"],
    ["Print the objects of one service", "render pinnace.yaml shop/billing"],
    [
      "Read two files together, and list the names",
      "render -f pinnace.yaml -f istio.yaml -o names",
    ],
    ["Print the clusters that Envoy receives", "render pinnace.yaml --as envoy --type CDS"],
  );
  command.action(async (args: string[], flags: RenderFlags) => {
    const { files, names } = sortArguments(command, args, (arg) => arg.split("/").length === 2);
    const done = await runRender(flags, requiredFiles(command, files, names), names);
    if (typeof done === "string") return command.error(`error: ${done}`);
    exit(done);
  });
}

function addRenderOptions(command: Command): Command {
  return command
    .usage("[options] [file...] [name...]")
    .argument(
      "[file|name...]",
      "Files or directories to read together, and services or objects to print (namespace/name)",
    )
    .addOption(
      choiceOption("--as <kind>", "Client type to render for (default: istio)", [
        "envoy",
        "grpc",
        "dubbo",
        "istio",
      ]),
    )
    .option("--kind <name>", "Print only this kind, such as VirtualService (repeatable)", collect)
    .option("--collection <name>", "Print only this MCP collection (repeatable)", collect)
    .option("--type <name>", "Print only CDS, EDS, LDS or RDS (with --as; repeatable)", collect)
    .option("--resource <name>", "Print only this xDS resource (with --as; repeatable)", collect)
    .addOption(
      choiceOption("--format <format>", "Output format (default: yaml)", [
        "text",
        "names",
        "yaml",
        "json",
      ]),
    )
    .option("--resolve", "Resolve DNS endpoints (with --as)")
    .description("Print the Istio or xDS resources generated from a configuration");
}

/** Renders the resources and returns the exit code, or a usage error message. */
async function runRender(
  flags: RenderFlags,
  config: readonly string[],
  names: readonly string[],
): Promise<number | string> {
  const { as = "istio", kind = [], collection = [], format = "yaml" } = flags;
  if (as === "istio") {
    const misplaced = XDS_FLAGS.find((name) => flags[name] !== undefined);
    if (misplaced !== undefined) return `--${misplaced} requires --as envoy, grpc or dubbo`;
    const { render } = await import("./render.ts");
    return await render({ config, names, kinds: kind, collections: collection, format });
  }
  const { type = [], resource = [], resolve = false } = flags;
  const misplaced = ISTIO_FLAGS.find((name) => flags[name] !== undefined);
  if (misplaced !== undefined) {
    return `--${misplaced} applies only to Istio objects; with --as ${as}, use --type or --resource`;
  }
  if (names.length > 0) {
    return `cannot select ${names[0]} with --as ${as}: services share resources; use --resource`;
  }
  const { renderAs } = await import("./as.ts");
  return await renderAs({ config, as, types: type, resources: resource, format, resolve });
}
