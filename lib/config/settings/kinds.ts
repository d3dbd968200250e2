/**
 * The entries of `sinks` and `include` that plugins declare. An entry belongs to the kind whose key
 * it has. The plugins are in a higher layer, so they are registered before the first load.
 */
import * as z from "zod";
import type { SinkSettings, SourceSettings } from "../../model/settings.ts";
import type { Path, Problem } from "../problem.ts";
import { checkDial, dialKeys } from "./dial.ts";
import type { Environment } from "./expand.ts";
import * as fields from "./fields.ts";

const TOOLS = { ...fields, z, dialKeys, checkDial };

/** Passed to plugins, so that the daemon can load them without loading zod. */
export type SchemaTools = typeof TOOLS;

/** The configuration of a kind. */
export interface KindSchema<Config = object> {
  /**
   * Declares the kind's own keys, one of which has the kind's name. Their values are stored with
   * each snapshot, so they must be JSON and must not be secrets. Absent for `mcp` and `xds`, whose
   * entries and short forms are declared in `config/settings/`.
   */
  keys?(tools: SchemaTools): { readonly [Key in keyof Config]-?: z.ZodType<Config[Key]> };
  /** Checks that involve several keys or the environment. `path` leads to the entry. */
  check?(config: Config, path: Path, environment: Environment, tools: SchemaTools): Problem[];
}

/** The registered kinds of one list. */
export class Kinds<Entry extends SinkSettings | SourceSettings> {
  readonly #build: (kind: string, keys: z.ZodRawShape) => z.ZodType<Entry>;
  readonly #kinds = new Map<string, { plugin: KindSchema; schema: z.ZodType<Entry> }>();

  constructor(build: (kind: string, keys: z.ZodRawShape) => z.ZodType<Entry>) {
    this.#build = build;
  }

  get schemas(): z.ZodType<Entry>[] {
    return Array.from(this.#kinds.values(), ({ schema }) => schema);
  }

  register(plugins: Readonly<Record<string, KindSchema>>): void {
    for (const [kind, plugin] of Object.entries(plugins)) {
      const keys = plugin.keys?.(TOOLS);
      if (keys === undefined) continue;
      if (!Object.hasOwn(keys, kind)) throw new TypeError(`the kind ${kind} must declare that key`);
      this.#kinds.set(kind, { plugin, schema: this.#build(kind, { ...keys }) });
    }
  }

  /** Converts a well-formed entry. Returns undefined if it belongs to no registered kind. */
  parse(input: string | object): Entry | undefined {
    if (typeof input === "string") return undefined;
    const kind = this.#kinds.keys().find((key) => Object.hasOwn(input, key));
    return kind === undefined ? undefined : this.#kinds.get(kind)!.schema.parse(input);
  }

  check(entry: Entry, path: Path, environment: Environment): Problem[] {
    return this.#kinds.get(entry.kind!)!.plugin.check?.(entry, path, environment, TOOLS) ?? [];
  }
}
