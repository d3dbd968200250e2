/**
 * Restricts the ASN.1 library, which accepts BER, to DER. The runtime skips the handshake signature
 * check for a server certificate that it cannot decode, so accepting such a certificate would
 * authenticate a peer that does not hold the key.
 */
import { Buffer } from "node:buffer";
import * as asn1 from "asn1js";

/** Decodes exactly one DER value. Throws on any other input. */
export function decodeDer(bytes: Uint8Array | ArrayBuffer): asn1.BaseBlock {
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
export function elementsOf(block: asn1.BaseBlock): readonly asn1.BaseBlock[] {
  return block instanceof asn1.Constructed ? block.valueBlock.value : [];
}

/** Returns a value's original bytes, including tag and length. */
export function bytesOf(block: asn1.BaseBlock): Buffer {
  const { buffer, byteOffset, length } = block.valueBeforeDecodeView;
  return Buffer.from(buffer, byteOffset, length);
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
  const isConstructed = (bytesOf(block)[0]! & 0x20) !== 0;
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
