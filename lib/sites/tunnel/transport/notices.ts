/** The notices that the ends of a tunnel exchange. See docs/contributing/wire-extensions.md. */

import { type Box, readBox } from "../../../base/model/tunnel.ts";
import type { HeaderFields } from "./http2/header_block.ts";

/** A receiver's account of one tunnel. Both are false until its first notice. */
export interface Advice {
  /** Whether proxies may be sending their new connections to this tunnel. */
  readonly isPublished: boolean;
  /** Whether the edge should also look for another replica. */
  readonly wantsAnother: boolean;
}

export const NO_ADVICE: Advice = { isPublished: false, wantsAnother: false };

export function encodeAdvice({ isPublished, wantsAnother }: Advice): Record<string, string> {
  return { published: isPublished ? "1" : "0", another: wantsAnother ? "1" : "0" };
}

export function decodeAdvice(fields: HeaderFields): Advice {
  return {
    isPublished: fields.get("published") === "1",
    wantsAnother: fields.get("another") === "1",
  };
}

export function encodeBox({ process, digest }: Box): Record<string, string> {
  return { process, ...(digest && { digest }) };
}

export function decodeBox(fields: HeaderFields): Box | undefined {
  return readBox(Object.fromEntries(fields));
}

export function encodeGreeting(box: Box, isUrgent: boolean): Record<string, string> {
  return { ...encodeBox(box), urgent: isUrgent ? "1" : "0" };
}

export function isUrgent(greeting: HeaderFields): boolean {
  return greeting.get("urgent") === "1";
}
