/**
 * Parses Structs as Envoy messages, the way Istio parses EnvoyFilter patches: it converts the
 * Struct to JSON and applies the same rules as for its own objects (see `istio_json.ts`).
 */
import protobuf from "protobufjs/light.js";
import { envoyMessageType, nearestEnvoyMessage } from "./envoy_types.ts";
import type { IstioJson } from "./istio_json.ts";
import { MessageReaders } from "./istio_json/messages.ts";
import { type JsonPath, ParseContext } from "./istio_json/problems.ts";
import type { Struct, Value } from "../../../proto/google_messages.ts";
import { structJson } from "./proto_json.ts";

const readers = new MessageReaders({
  messageType: envoyMessageType,
  // These messages are only validated and never sent, so they need not be encoded.
  pack: () => new Uint8Array(0),
  hint: (typeName) => {
    const suggestion = nearestEnvoyMessage(typeName);
    return suggestion === undefined ? undefined : `did you mean type.googleapis.com/${suggestion}?`;
  },
});

/**
 * Parses a Struct as the Envoy message with this full name. Istio rejects `value` problems and
 * warns about `unknown-field` problems. Throws `WireError` if the type is unknown.
 */
export function readEnvoyJson(typeName: string, struct: Struct): IstioJson {
  const context = new ParseContext("doubles");
  const path = findKindlessInStruct(struct);
  if (path !== undefined) {
    const message = "a Struct value has no kind, so it cannot be converted to JSON";
    return { problems: [{ kind: "value", path, message, hint: "set its kind" }] };
  }
  const message = readers.of(typeName)(structJson(struct.fields as Fields), context);
  const { problems, rejected } = context;
  return rejected ? { problems } : { message: message as object, problems };
}

type Fields = Readonly<Record<string, unknown>>;

/** Returns the path of the first Value with no kind, which protobuf allows but JSON does not. */
function findKindlessInStruct({ fields }: Struct): JsonPath | undefined {
  for (const key of Object.keys(fields)) {
    const path = findKindlessInValue(fields[key]!);
    if (path !== undefined) return [key, ...path];
  }
  return undefined;
}

function findKindlessInValue(value: Value): JsonPath | undefined {
  if (value.structValue !== undefined) return findKindlessInStruct(value.structValue);
  for (const [index, item] of value.listValue?.values.entries() ?? []) {
    const path = findKindlessInValue(item);
    if (path !== undefined) return [index, ...path];
  }
  return Object.values(value).some((kind) => kind !== undefined) ? undefined : [];
}

/** An extension that has a name but no configuration. */
export interface UnconfiguredExtension {
  /** Relative to the root of the message. */
  readonly path: JsonPath;
  readonly name: string;
}

/**
 * Yields the extensions that lack a `typedConfig` in a message from {@link readEnvoyJson},
 * including the message itself. Like Istio, it does not search lists, maps or the contents of an
 * Any.
 */
export function* unconfiguredExtensions(
  typeName: string,
  message: object,
): Iterable<UnconfiguredExtension> {
  yield* findUnconfigured(envoyMessageType(typeName)!, message as Fields, []);
}

function* findUnconfigured(
  type: protobuf.Type,
  message: Fields,
  path: JsonPath,
): Iterable<UnconfiguredExtension> {
  const isSet = (name: string) => Object.hasOwn(message, name) && message[name] !== undefined;
  const isExtension = Object.hasOwn(type.fields, "typedConfig");
  if (isExtension && !isSet("typedConfig") && !isSet("configDiscovery")) {
    yield { path, name: String(message["name"] ?? "") };
  }
  for (const field of type.fieldsArray) {
    if (!isSet(field.name) || field.repeated || field.map) continue;
    const { resolvedType } = field.resolve();
    if (!(resolvedType instanceof protobuf.Type)) continue;
    yield* findUnconfigured(resolvedType, message[field.name] as Fields, [...path, field.name]);
  }
}
