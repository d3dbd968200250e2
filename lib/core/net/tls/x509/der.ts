/**
 * Restricts the ASN.1 library, which accepts BER, to DER. Deno 2.9.6 skips the handshake signature
 * check for a server certificate that it cannot decode, so accepting such a certificate would
 * authenticate a peer that does not hold the key.
 */
import { Buffer } from "node:buffer";
import { DER } from "@noble/curves/abstract/der.js";
import * as asn1 from "asn1js";

/** A value whose tag and length are checked, but whose content is not decoded. */
export interface DerValue {
  /** The first byte, which includes the class and the form. */
  readonly tag: number;
  /** Includes tag and length. */
  readonly der: Buffer;
  readonly content: Uint8Array;
  /** Empty for a primitive value. */
  readonly elements: readonly DerValue[];
}

/** The limits of {@link decodeDer}, which must also hold for a value that is decoded in parts. */
const MAX_DEPTH = 100;
const MAX_VALUES = 10_000;

const CONSTRUCTED = 0x20;

/**
 * Finds the values inside exactly one DER value, at a fraction of the cost of decoding them. Throws
 * if a length is not in DER form. Each part must still go through {@link decodeDer}.
 */
export function splitDer(bytes: Uint8Array): DerValue {
  let count = 0;
  const first = (input: Uint8Array, depth: number): DerValue => {
    if (depth > MAX_DEPTH || ++count > MAX_VALUES) throw new Error("too many nested values");
    const tag = input[0] ?? 0;
    const { v: content, l: rest } = DER._tlv.decode(tag, input);
    const elements: DerValue[] = [];
    for (let at = 0; (tag & CONSTRUCTED) !== 0 && at < content.length;) {
      const element = first(content.subarray(at), depth + 1);
      elements.push(element);
      at += element.der.length;
    }
    return { tag, der: asBuffer(input, input.length - rest.length), content, elements };
  };
  const root = first(new Uint8Array(bytes), 0);
  if (root.der.length !== bytes.length) throw new Error("trailing data");
  return root;
}

/** Returns a view of the first `length` bytes. */
export function asBuffer(bytes: Uint8Array, length: number = bytes.length): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, length);
}

/** Decodes exactly one DER value. Throws on any other input. */
export function decodeDer(bytes: Uint8Array): asn1.BaseBlock {
  // By default the library also tries to decode every key and signature, and discards the failures.
  const { offset, result } = asn1.fromBER(bytes, { parseEmbedded: false });
  if (offset < 0) throw new Error(result.error);
  if (offset !== bytes.byteLength) throw new Error("trailing data");
  // The schema library would take any other class for an implicitly tagged value.
  if (result.idBlock.tagClass !== UNIVERSAL_CLASS) throw new Error("unexpected tag");
  checkEncoding(result);
  return result;
}

/** Returns the elements of a constructed value, or none for a primitive one. */
function elementsOf(block: asn1.BaseBlock): readonly asn1.BaseBlock[] {
  return block instanceof asn1.Constructed ? block.valueBlock.value : [];
}

/** Returns a value's original bytes, including tag and length. */
function bytesOf(block: asn1.BaseBlock): Buffer {
  return asBuffer(block.valueBeforeDecodeView);
}

const UNIVERSAL_CLASS = 1;

function checkEncoding(block: asn1.BaseBlock): void {
  const { idBlock: tag, lenBlock: { length, blockLength, isIndefiniteForm } } = block;
  const shortest = length < 128 ? 1 : 1 + Math.ceil(length.toString(16).length / 2);
  const content = bytesOf(block).subarray(1 + shortest);
  if (tag.blockLength !== 1 || isIndefiniteForm || blockLength !== shortest) {
    throw new Error("a tag or length is not in DER form");
  }
  const isCollection = block instanceof asn1.Sequence || block instanceof asn1.Set;
  const isConstructed = (bytesOf(block)[0]! & CONSTRUCTED) !== 0;
  const wrongForm = tag.tagClass === UNIVERSAL_CLASS && isConstructed !== isCollection;
  if (wrongForm || content.length !== length || !hasValidContent(block, content)) {
    throw new Error("a value is not in DER form");
  }
  elementsOf(block).forEach(checkEncoding);
}

function hasValidContent(block: asn1.BaseBlock, content: Buffer): boolean {
  if (block instanceof asn1.Constructed) {
    return elementsOf(block).reduce((sum, one) => sum + bytesOf(one).length, 0) === content.length;
  }
  if (block instanceof asn1.Boolean) return ["00", "ff"].includes(content.toString("hex"));
  if (block instanceof asn1.Null) return content.length === 0;
  if (block instanceof asn1.Integer) return !/^($|00[0-7]|ff[89a-f])/.test(content.toString("hex"));
  if (block instanceof asn1.ObjectIdentifier) {
    const isPadded = content.some((byte, i) => byte === 0x80 && (content[i - 1] ?? 0) < 0x80);
    return content.length > 0 && !isPadded;
  }
  if (block instanceof asn1.UTCTime) {
    // The library rolls an impossible date, such as month 13, over into the next year.
    const digits = block.toDate().toISOString().replace(/[-:T]|\.\d+/g, "");
    return content.toString("latin1") ===
      digits.slice(block instanceof asn1.GeneralizedTime ? 0 : 2);
  }
  return true;
}
