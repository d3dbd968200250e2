/**
 * The entries of `sinks` and `include` that plugins declare. An entry belongs to the kind whose key
 * it has. The plugins are in a higher layer, so they are registered before the first load.
 */
import * as z from "zod";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { nearest } from "../../../base/util/nearest.ts";
import { listAll } from "../../../base/util/text.ts";
import type { SinkSettings, SourceSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import type { Problem } from "../problem.ts";
import { checkDial, dialKeys } from "./dial.ts";
import type { Environment } from "./expand.ts";
import * as fields from "./fields.ts";
import { advised, neverBlank, withVariables } from "./traits.ts";
import { keyRemedy } from "../../../base/model/wire_phrases.ts";

/** Passing all of zod would put its 60 locales into the bundle, and into each loader's memory. */
const BUILDERS = {
  array: z.array,
  boolean: z.boolean,
  enum: z.enum,
  int: z.int,
  literal: z.literal,
  number: z.number,
  record: z.record,
  strictObject: z.strictObject,
  string: z.string,
  union: z.union,
};

const TOOLS = { ...fields, z: BUILDERS, advised, neverBlank, withVariables, dialKeys, checkDial };

/** Passed to plugins, so that the daemon can load them without loading zod. */
export type SchemaTools = typeof TOOLS;

/** The configuration of a kind. */
export interface KindSchema<Config = object> {
  /**
   * Declares the kind's own keys, one of which has the kind's name. Their values are stored with
   * each snapshot, so they must be JSON and must not be secrets. Absent for `mcp` and `xds`, whose
   * entries and short forms are declared in `core/config/settings/`.
   */
  keys?(tools: SchemaTools): { readonly [Key in keyof Config]-?: z.ZodType<Config[Key]> };
  /** Advice for keys that users may expect but the kind lacks, by key. */
  readonly hints?: Readonly<Record<string, string>>;
  /** Checks that involve several keys or the environment. `path` leads to the entry. */
  check?(config: Config, path: Path, environment: Environment, tools: SchemaTools): Problem[];
  /**
   * The hosts that a source may supply, as lower-case patterns in which `*` is any text. Rules for
   * them are not reported as dangling.
   */
  hosts?(config: Config): readonly string[];
}

/** Describes the entries of one list. */
export interface ListSchema<Entry> {
  /** The key that marks an entry as one of the built-in kind. */
  readonly builtInKey: string;
  /** Advice for keys that only the built-in kind has, by key. */
  readonly hints?: Readonly<Record<string, string>>;
  /** The keys that every registered kind has, besides its own. */
  readonly keys: (kind: string) => z.ZodRawShape;
  /** Converts a valid entry of a registered kind. */
  readonly toEntry: (kind: string, value: Readonly<Record<string, unknown>>) => Entry;
}

interface Kind<Entry> {
  readonly name: string;
  readonly plugin: KindSchema;
  readonly schema: z.ZodType<Entry>;
  /** The mapping under the kind's own key, if it takes one. */
  readonly section: z.ZodObject | undefined;
}

/** The registered kinds of one list. */
export class Kinds<Entry extends SinkSettings | SourceSettings> {
  readonly #list: ListSchema<Entry>;
  readonly #kinds = new Map<string, Kind<Entry>>();

  constructor(list: ListSchema<Entry>) {
    this.#list = list;
  }

  register(plugins: Readonly<Record<string, KindSchema>>): void {
    const { builtInKey, keys: commonKeys, toEntry } = this.#list;
    for (const [name, plugin] of Object.entries(plugins)) {
      const keys = plugin.keys?.(TOOLS) as z.ZodRawShape | undefined;
      if (keys === undefined) continue;
      if (!Object.hasOwn(keys, name)) throw new TypeError(`the kind ${name} must declare that key`);
      const section = mappingOf(keys[name]);
      const elsewhere = {
        ...misplacedKeys(name, section, [builtInKey, ...Object.keys(dialKeys)]),
        [numeronym(name)]: keyRemedy(`\`${name}\``),
        ...this.#list.hints,
        ...plugin.hints,
      };
      const schema = fields.mapping({ ...commonKeys(name), ...keys }, { elsewhere })
        .transform((value) => toEntry(name, value));
      this.#kinds.set(name, { name, plugin, schema, section });
    }
  }

  get names(): string[] {
    return [...this.#kinds.keys()];
  }

  /** Returns the keys that a kind declares. */
  keysOf(kind: string): string[] {
    return Object.keys(this.#kinds.get(kind)!.plugin.keys!(TOOLS));
  }

  /** The mappings under the kinds' own keys, as `neighbours` of the built-in kind. */
  get sections(): Readonly<Record<string, z.ZodObject>> {
    return Object.fromEntries(
      this.#kinds.values().flatMap(({ name, section }) =>
        section === undefined ? [] : [[`\`${name}\``, section] as const]
      ),
    );
  }

  /**
   * Returns the schema of an entry in any of the `builtIn` forms or of any registered kind. An
   * entry that is meant for a registered kind gets only the errors of that kind.
   */
  entrySchema(builtIn: readonly z.ZodType[]): z.ZodType {
    const checkAsMeant = (input: unknown, { issues }: z.RefinementCtx) => {
      const kind = isMapping(input) ? this.#meantKind(input) : undefined;
      for (const issue of kind?.schema.safeParse(input).error?.issues ?? []) {
        issues.push({ ...withSectionHint(issue, kind!), input } as z.core.$ZodRawIssue);
      }
      return input;
    };
    return z.lazy(() => {
      const schemas = Array.from(this.#kinds.values(), ({ schema }) => schema);
      return z.preprocess(checkAsMeant, z.union([...builtIn, ...schemas]));
    });
  }

  /** Returns the kind whose key an entry has, has misspelt, or has left out around its section. */
  #meantKind(entry: Readonly<Record<string, unknown>>): Kind<Entry> | undefined {
    const [keys, kinds] = [Object.keys(entry), [...this.#kinds.values()]];
    const named = kinds.find(({ name }) => keys.includes(name));
    if (named !== undefined) return named;
    const { builtInKey } = this.#list;
    if (nearest(builtInKey, keys) !== undefined) return undefined;
    return kinds.find(({ name, section }) =>
      keys.some((key) => resembles(key, name) || section?.shape[key] !== undefined)
    );
  }

  /** Returns how to write the entry of the kind that `word` names, if it names one. */
  formOf(word: string): string | undefined {
    const kind = this.#kinds.values().find(({ name }) => resembles(word, name));
    if (kind === undefined) return undefined;
    return `{ ${kind.name}: ${kind.section?.safeParse({}).success ? "{}" : "…"} }`;
  }

  /** Converts a well-formed entry. Returns undefined if it belongs to no registered kind. */
  parse(input: string | object): Entry | undefined {
    if (typeof input === "string") return undefined;
    const kind = this.#kinds.keys().find((key) => Object.hasOwn(input, key));
    return kind === undefined ? undefined : this.#kinds.get(kind)!.schema.parse(input);
  }

  /** Returns the reason for which {@link parse} would throw, if it would. */
  firstIssue(input: object): string | undefined {
    const kind = this.#kinds.values().find(({ name }) => Object.hasOwn(input, name));
    return kind?.schema.safeParse(input).error?.issues[0]?.message;
  }

  hostsOf(entry: Entry): readonly string[] {
    return this.#kinds.get(entry.kind ?? "")?.plugin.hosts?.(entry) ?? [];
  }

  check(entry: Entry, path: Path, environment: Environment): Problem[] {
    return this.#kinds.get(entry.kind!)!.plugin.check?.(entry, path, environment, TOOLS) ?? [];
  }
}

/** Returns the usual abbreviation of a long name: k8s for kubernetes. */
function numeronym(name: string): string {
  return `${name[0]}${name.length - 2}${name.at(-1)}`;
}

function resembles(word: string, name: string): boolean {
  return word.toLowerCase() === numeronym(name) || nearest(word, [name]) !== undefined;
}

/** Returns the mapping that a schema reads, if it reads one. */
function mappingOf(schema: unknown): z.ZodObject | undefined {
  if (schema instanceof z.ZodPipe) return mappingOf(schema.in);
  return schema instanceof z.ZodObject ? schema : undefined;
}

/** Returns the hints for keys of the kind's section, and of the built-in kind, beside its key. */
function misplacedKeys(
  kind: string,
  section: z.ZodObject | undefined,
  builtIn: readonly string[],
): Record<string, string> {
  if (section === undefined) return {}; // the usual hint already lists all of the kind's keys
  const inner = Object.keys(section.shape);
  const foreign = `remove it: it does not apply to \`${kind}\`, which takes ${listAll(inner)}`;
  return Object.fromEntries([
    ...builtIn.map((key) => [key, foreign]),
    ...inner.map((key) => [key, `move it into \`${kind}\`: \`${kind}: { ${key}: … }\``]),
  ]);
}

/** Shows how to write the kind's section if it is not a mapping. */
function withSectionHint(
  issue: z.core.$ZodIssue,
  { name, section }: Pick<Kind<unknown>, "name" | "section">,
): z.core.$ZodIssue & { readonly params?: fields.IssueDetail | undefined } {
  const isSection = issue.path.length === 1 && issue.path[0] === name;
  if (section === undefined || !isSection || issue.code !== "invalid_type") return issue;
  const example = `write \`${name}: { ${Object.keys(section.shape)[0]}: … }\``;
  const orEmpty = section.safeParse({}).success ? `, or \`${name}: {}\` for the defaults` : "";
  return { ...issue, params: { hint: example + orEmpty } };
}
