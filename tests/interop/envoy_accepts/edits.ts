/** Derives from the proto descriptors every change of one field to an extreme value. */
import protobuf from "protobufjs/light.js";
import { messageType } from "../../../lib/base/wire/descriptor_root.ts";
import { specCodec } from "../../../lib/base/wire/istio.ts";
import { COMMAND_FORMATS, extremesOf, MAP_KEYS } from "./extremes.ts";
import { EXCLUDED, HOST, type Kind, type Message, REQUIRED, SECOND_HOST } from "./ordinary.ts";

type FieldPath = readonly protobuf.Field[];

export interface Edit {
  readonly kind: Kind;
  readonly path: FieldPath;
  /** For the whole of the last field. */
  readonly value: unknown;
}

/** What becomes of the first item of the innermost list on an edit's path. */
export type ListMode = "replaced" | "copied" | "tripled";

/** Also the name of an entry's first port. */
const KEY = "p0";

/** Just beyond Envoy's limits on priorities and on headers. */
const LENGTHS = [130, 1001];

export function editsOf(kind: Kind): Edit[] {
  const paths = pathsOf(messageType(specCodec(kind).typeName)!);
  return paths.flatMap((path) => valuesOf(path).map((value) => ({ kind, path, value })));
}

export function nameOf(path: FieldPath): string {
  return path.map(({ name }) => name).join(".");
}

function pathsOf(type: protobuf.Type): FieldPath[] {
  return type.fieldsArray.flatMap((field) => {
    field.resolve();
    const inner = field.resolvedType;
    if (!(inner instanceof protobuf.Type) || inner.name === "Duration") return [[field]];
    return [[field], ...pathsOf(inner).map((rest) => [field, ...rest])];
  });
}

function valuesOf(path: FieldPath): readonly unknown[] {
  const field = path.at(-1)!;
  const formats = nameOf(path) === "http.headers.request.set" ? COMMAND_FORMATS : [];
  const items = [...extremesOf(field), ...formats];
  const many = LENGTHS.map((length) => Array.from({ length }, (_, at) => `a${at}`));
  if (field.map) {
    const plain = field.resolvedType ? {} : field.type === "string" ? "a" : 100;
    return [
      ...items.map((item) => ({ [KEY]: item })),
      ...MAP_KEYS.map((key) => ({ [key]: plain })),
      ...many.map((keys) => Object.fromEntries(keys.map((key) => [key, plain]))),
    ];
  }
  if (!field.repeated) return items;
  const lists = [[], ...items.map((item) => [item])];
  if (field.type !== "string") return lists;
  if (!items.includes(SECOND_HOST)) return [...lists, ["a", "a"], ...many];
  return [...lists, ...items.map((item) => [HOST, item])];
}

/** Returns a copy with the value set. Missing messages on the path get their required fields. */
export function edited(message: Message, path: FieldPath, value: unknown, mode: ListMode): Message {
  const [field, ...rest] = path as [protobuf.Field, ...FieldPath];
  const result = { ...message };
  for (const name of field.partOf?.oneof ?? []) delete result[name];
  if (field.name in EXCLUDED) delete result[EXCLUDED[field.name]!];
  if (rest.length === 0) return { ...result, [field.name]: value };
  const required = REQUIRED[field.resolvedType!.name] ?? {};
  const edit = (inner: Message = required) => edited(inner, rest, value, mode);
  if (field.map) return { ...result, [field.name]: { [KEY]: edit() } };
  if (!field.repeated) return { ...result, [field.name]: edit(message[field.name] as Message) };
  const [first = required, ...others] = (message[field.name] ?? []) as Message[];
  const item = edit(first);
  const isInnermost = !rest.slice(0, -1).some(({ repeated }) => repeated);
  const items = { replaced: [item], copied: [first, item], tripled: [item, item, item] };
  return { ...result, [field.name]: [...items[isInnermost ? mode : "replaced"], ...others] };
}
