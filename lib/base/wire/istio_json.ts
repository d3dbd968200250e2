/**
 * Parses the spec of an Istio object the way Istio's `UnmarshalJSON` does, with the legacy jsonpb
 * of golang/protobuf. That is more lenient than proto3 JSON: it accepts Go durations, quoted
 * numbers and both spellings of one field.
 *
 * There is one deliberate difference: Istio silently ignores unknown fields, but here they are
 * errors.
 */
import { encode } from "./codec.ts";
import { messageType } from "./descriptor_root.ts";
import { MessageReaders } from "./istio_json/messages.ts";
import { type JsonProblem, ParseContext } from "./istio_json/problems.ts";

export { type JsonPath, type JsonProblem, MAX_PROBLEMS } from "./istio_json/problems.ts";

export interface IstioJson {
  /** The message, ready to encode. Absent if there is any problem other than a conflict. */
  readonly message?: object;
  /** At most {@link MAX_PROBLEMS} problems, in document order. */
  readonly problems: readonly JsonProblem[];
}

const readers = new MessageReaders({ messageType, pack: encode, hint: () => undefined });

/**
 * Parses a YAML or JSON value as the message with this full name. Throws `WireError` if the type is
 * unknown.
 */
export function readIstioJson(typeName: string, value: unknown): IstioJson {
  const context = new ParseContext();
  const message = readers.of(typeName)(value, context);
  const { problems, rejected } = context;
  return rejected ? { problems } : { message: message as object, problems };
}
