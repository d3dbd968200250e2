/**
 * The embedded descriptor. A type is built when it is first asked for, with those that it refers to:
 * building all of them would be the longest step of a start.
 *
 * @module
 */
import protobuf from "protobufjs/light.js";
import { descriptorJson } from "../../proto/descriptor.ts";

/** A package, message, enum or service in protobufjs's JSON, as far as it is read here. */
interface Definition {
  readonly nested?: Readonly<Record<string, Definition>>;
  readonly fields?: Readonly<Record<string, { readonly type: string }>>;
  readonly values?: unknown;
}

/** Made when first used; never changed. */
let whole: protobuf.Namespace | undefined;
let definitions: Definition | undefined;

/** What was asked for so far. */
const used = new protobuf.Root();
const built = new Set<Definition>();

/** Everything that `proto/` defines, every type resolved. Its types are not those of {@link messageType}. */
export function descriptorRoot(): protobuf.Namespace {
  return whole ??= protobuf.Root.fromJSON(JSON.parse(descriptorJson)).resolveAll();
}

/** The message of this full name, which has no leading dot; resolved. */
export function messageType(typeName: string): protobuf.Type | undefined {
  const path = typeName.split(".");
  if (definitionsTo(path)?.at(-1)?.fields === undefined) return undefined;
  if (build(path)) used.resolveAll();
  return used.lookupType(`.${typeName}`);
}

/** What each part of a full name stands for; undefined where there is no such thing. */
function definitionsTo(path: readonly string[]): Definition[] | undefined {
  const found: Definition[] = [definitions ??= JSON.parse(descriptorJson)];
  for (const name of path) {
    const { nested = {} } = found.at(-1)!;
    if (!Object.hasOwn(nested, name)) return undefined;
    found.push(nested[name]!);
  }
  return found.slice(1);
}

/** Builds the outermost message or enum of a full name; false where that was there. */
function build(path: readonly string[]): boolean {
  const all = definitionsTo(path)!;
  const at = all.findIndex(({ fields, values }) => (fields ?? values) !== undefined);
  const outermost = all[at]!;
  if (built.has(outermost)) return false;
  built.add(outermost);
  used.define(path.slice(0, at), { [path[at]!]: outermost });
  buildReferred(path.slice(0, at + 1), outermost);
  return true;
}

function buildReferred(scope: readonly string[], { fields = {}, nested = {} }: Definition): void {
  for (const { type } of Object.values(fields)) {
    if (!(type in protobuf.types.basic)) build(fullName(scope, type));
  }
  for (const [name, inner] of Object.entries(nested)) buildReferred([...scope, name], inner);
}

/** A name is looked for from the innermost scope outwards, as protobuf has it. */
function fullName(scope: readonly string[], name: string): string[] {
  if (name.startsWith(".")) return name.slice(1).split(".");
  const path = [...scope, ...name.split(".")];
  return scope.length === 0 || definitionsTo(path) ? path : fullName(scope.slice(0, -1), name);
}
