/** Interfaces for looking up message types and their readers by name. */
import type protobuf from "protobufjs/light.js";
import type { Reader } from "./problems.ts";

/** The set of message types available to the parser. */
export interface JsonTypes {
  /** Returns the message type with this full name. */
  messageType(typeName: string): protobuf.Type | undefined;
  /** Encodes a message as the value of an Any. */
  pack(typeName: string, message: object): Uint8Array;
  /** Returns a hint for an unknown type name. */
  hint(typeName: string): string | undefined;
}

/** Returns the reader for a full message name. */
export type ReaderOf = (typeName: string) => Reader;
