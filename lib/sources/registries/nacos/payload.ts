/**
 * Encodes and decodes the only message of Nacos's gRPC API: a type name, headers and a JSON body.
 */
import protobuf from "protobufjs/light.js";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { DELIMITED, fieldAt } from "../../../base/wire/field_reader.ts";
import { parseJson } from "../../../base/util/bounded_json.ts";

export type Body = Readonly<Record<string, unknown>>;

export interface Payload {
  /** The simple name of a Java class, such as `ServiceListRequest`. */
  readonly type: string;
  readonly body: Body;
  /** Nacos takes a subscriber's address, which label selectors read, from the set-up request. */
  readonly clientIp?: string | undefined;
}

/** The field numbers of `Payload`, its `Metadata`, a map entry and `google.protobuf.Any`. */
const FIELD = { metadata: 2, body: 3, type: 3, headers: 7, clientIp: 8, key: 1, value: 2 } as const;

export function encodePayload(
  { type, body, clientIp }: Payload,
  headers: Readonly<Record<string, string>> = {},
): Uint8Array {
  const writer = new protobuf.Writer();
  const field = (name: keyof typeof FIELD) => writer.uint32(FIELD[name] << 3 | DELIMITED);
  field("metadata").fork();
  field("type").string(type);
  if (clientIp !== undefined) field("clientIp").string(clientIp);
  for (const [key, value] of Object.entries(headers)) {
    field("headers").fork();
    field("key").string(key);
    field("value").string(value).ldelim();
  }
  writer.ldelim();
  field("body").fork();
  return field("value").string(JSON.stringify(body)).ldelim().finish();
}

/** Throws if the bytes are not a payload with a JSON object as its body. */
export function decodePayload(bytes: Uint8Array): Payload {
  const body = parseBody(textAt(bytes, FIELD.body, FIELD.value));
  if (!isMapping(body)) throw new Error(WRONG_FORMAT);
  return { type: textAt(bytes, FIELD.metadata, FIELD.type), body };
}

const WRONG_FORMAT = "the server sent a message that is not in Nacos's format";

function parseBody(text: string): unknown {
  try {
    return parseJson(text);
  } catch (error) {
    throw error instanceof SyntaxError ? new Error(WRONG_FORMAT) : error;
  }
}

function textAt(bytes: Uint8Array, ...path: readonly number[]): string {
  try {
    return new TextDecoder().decode(fieldAt(bytes, path));
  } catch {
    throw new Error(WRONG_FORMAT);
  }
}
