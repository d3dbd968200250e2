/**
 * The options of `pinnace render` as a person writes them.
 *
 * @module
 */
import { type Command, Option } from "commander";
import type { ClientKind } from "../../model/settings.ts";
import type { ProbeFormat } from "../probe/flags.ts";

/** Options as they are written. */
export interface RenderFlags {
  readonly config: string;
  readonly as?: ClientKind;
  readonly kind?: readonly string[];
  readonly collection?: readonly string[];
  readonly type?: readonly string[];
  readonly resource?: readonly string[];
  readonly format?: ProbeFormat;
  readonly resolve?: boolean;
}

const collect = (value: string, before: readonly string[] = []) => [...before, value];

/** Options for objects of Istio, and those for the resources of other clients. */
const OF_ISTIO = ["kind", "collection"] as const;
const OF_OTHERS = ["type", "resource", "resolve"] as const;

/** Gives a command the argument and options of rendering. */
export function addRenderOptions(command: Command): Command {
  return command
    .argument("[name...]", "only what these services become, each as namespace/name")
    .addOption(
      new Option("--as <kind>", "what such a client gets (default: istio, what sinks get)")
        .choices(["envoy", "grpc", "dubbo", "istio"]),
    )
    .option("--kind <name>", "only objects of this kind, as VirtualService; repeatable", collect)
    .option("--collection <name>", "only objects of this MCP collection; repeatable", collect)
    .option("--type <name>", "only CDS, EDS, LDS or RDS (of other clients); repeatable", collect)
    .option("--resource <name>", "only resources of this name (of others); repeatable", collect)
    .addOption(
      new Option("--format <format>", "how resources are printed (default: yaml)")
        .choices(["text", "names", "yaml", "json"]),
    )
    .option("--resolve", "look names up for clients that cannot (of others)")
    .description("print the resources that sinks get, or what other clients do, as YAML");
}

/** Renders as the options say, or gives what is wrong with them. */
export async function renderWith(
  flags: RenderFlags,
  names: readonly string[],
): Promise<number | string> {
  const { config, as = "istio", kind = [], collection = [], format = "yaml" } = flags;
  if (as === "istio") {
    const one = OF_OTHERS.find((name) => flags[name] !== undefined);
    if (one !== undefined) return `--${one} goes with --as envoy, grpc or dubbo`;
    const { render } = await import("./render.ts");
    return await render({ config, names, kinds: kind, collections: collection, format });
  }
  const { type = [], resource = [], resolve = false } = flags;
  const one = OF_ISTIO.find((name) => flags[name] !== undefined);
  if (one !== undefined) {
    return `--${one} is about objects of Istio; with --as ${as} there are --type and --resource`;
  }
  if (names.length > 0) {
    return `with --as ${as} what is wanted is named by --resource, for services share resources; ${
      names[0]
    } is not`;
  }
  const { renderAs } = await import("./as.ts");
  return await renderAs({ config, as, types: type, resources: resource, format, resolve });
}
