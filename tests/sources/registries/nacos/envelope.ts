/** Nacos's message envelope for test peers, encoded independently of the source under test. */
import { Buffer } from "node:buffer";
import protobuf from "protobufjs";

export interface Envelope {
  readonly type: string;
  // deno-lint-ignore no-explicit-any
  readonly body: Record<string, any>;
  readonly clientIp?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const { Field, MapField, Root, Type } = protobuf;
const Payload = new Type("Payload")
  .add(new Field("metadata", 2, "Metadata")).add(new Field("body", 3, "Any"));
new Root().add(Payload)
  .add(new Type("Any").add(new Field("value", 2, "bytes")))
  .add(
    new Type("Metadata")
      .add(new Field("type", 3, "string")).add(new MapField("headers", 7, "string", "string"))
      .add(new Field("clientIp", 8, "string")),
  );

export function pack({ type, body, headers }: Envelope): Buffer {
  const value = Buffer.from(JSON.stringify(body));
  return Buffer.from(Payload.encode({ metadata: { type, headers }, body: { value } }).finish());
}

export function unpack(bytes: Uint8Array): Envelope {
  const { metadata, body } = Payload.toObject(Payload.decode(bytes));
  return { ...metadata, body: JSON.parse(new TextDecoder().decode(body.value)) };
}
