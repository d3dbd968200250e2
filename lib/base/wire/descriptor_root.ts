/**
 * Loads types from the embedded descriptor. Each type is built on first use, with its dependencies,
 * because building all of them would be the slowest step of startup.
 */
import protobuf from "protobufjs/light.js";
import { descriptorJson } from "../../../proto/descriptor.ts";

/** The fields used here of a package, message, enum or service in protobufjs's JSON format. */
interface Definition {
  readonly nested?: Readonly<Record<string, Definition>>;
  readonly fields?: Readonly<Record<string, { readonly type: string }>>;
  readonly values?: unknown;
}

/** Created on first use and never changed. */
let fullRoot: protobuf.Namespace | undefined;
let definitions: Definition | undefined;

/** The types built so far. */
const lazyRoot = new protobuf.Root();
const built = new Set<Definition>();

/**
 * Returns a fully resolved root with everything in `proto/`. Its types are separate instances from
 * those that {@link messageType} returns.
 */
export function descriptorRoot(): protobuf.Namespace {
  return fullRoot ??= protobuf.Root.fromJSON(JSON.parse(descriptorJson)).resolveAll();
}

/** Returns the resolved message type with this full name (no leading dot), if it exists. */
export function messageType(typeName: string): protobuf.Type | undefined {
  const path = typeName.split(".");
  if (definitionsAlong(path)?.at(-1)?.fields === undefined) return undefined;
  if (build(path)) lazyRoot.resolveAll();
  return lazyRoot.lookupType(`.${typeName}`);
}

/** Returns the definition for each segment of a full name, or undefined if the name is unknown. */
function definitionsAlong(path: readonly string[]): Definition[] | undefined {
  const found: Definition[] = [definitions ??= JSON.parse(descriptorJson)];
  for (const name of path) {
    const { nested = {} } = found.at(-1)!;
    if (!Object.hasOwn(nested, name)) return undefined;
    found.push(nested[name]!);
  }
  return found.slice(1);
}

/** Builds the outermost message or enum in a full name. Returns false if it was already built. */
function build(path: readonly string[]): boolean {
  const all = definitionsAlong(path)!;
  const at = all.findIndex(({ fields, values }) => (fields ?? values) !== undefined);
  const outermost = all[at]!;
  if (built.has(outermost)) return false;
  built.add(outermost);
  lazyRoot.define(path.slice(0, at), { [path[at]!]: outermost });
  buildDependencies(path.slice(0, at + 1), outermost);
  return true;
}

function buildDependencies(
  scope: readonly string[],
  { fields = {}, nested = {} }: Definition,
): void {
  for (const { type } of Object.values(fields)) {
    if (!(type in protobuf.types.basic)) build(fullName(scope, type));
  }
  for (const [name, inner] of Object.entries(nested)) buildDependencies([...scope, name], inner);
}

/** Resolves a type name from the innermost scope outwards, following protobuf's scoping rules. */
function fullName(scope: readonly string[], name: string): string[] {
  if (name.startsWith(".")) return name.slice(1).split(".");
  const path = [...scope, ...name.split(".")];
  return scope.length === 0 || definitionsAlong(path) ? path : fullName(scope.slice(0, -1), name);
}
