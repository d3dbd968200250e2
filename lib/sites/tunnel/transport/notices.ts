/** The notices that the ends of a tunnel exchange. See docs/contributing/wire-extensions.md. */

import {
  type Box,
  readBox,
  readSuccessor,
  type Successor,
  type TunnelTarget,
} from "../../../base/model/tunnel.ts";
import type { HeaderFields } from "./http2/header_block.ts";

/** A receiver's account of one tunnel. See {@link NO_ADVICE} for the time before its first notice. */
export interface Advice {
  /** Whether proxies may be sending their new connections to this tunnel. */
  readonly isPublished: boolean;
  /** Whether the edge should also look for another replica. */
  readonly wantsAnother: boolean;
  /** Set while the site has two machines, so that the edge should test its way to the backends. */
  readonly isPaired?: boolean;
  /** `unasked` until the edge says that it is leaving. Absent before the first notice. */
  readonly successor?: Successor | "unasked";
}

export const NO_ADVICE: Advice = { isPublished: false, wantsAnother: false };

/** Whether an edge sends pulses, by which the receiver notices its silence early. */
export function needsPulses({ isPaired, isPublished }: Advice, streams: number): boolean {
  return isPaired === true && (isPublished || streams > 0);
}

export function encodeAdvice(advice: Advice): Record<string, string> {
  return {
    published: advice.isPublished ? "1" : "0",
    another: advice.wantsAnother ? "1" : "0",
    ...(advice.isPaired && { paired: "1" }),
    successor: advice.successor ?? "unasked",
  };
}

export function decodeAdvice(fields: HeaderFields): Advice {
  return {
    isPublished: fields.get("published") === "1",
    wantsAnother: fields.get("another") === "1",
    ...(fields.get("paired") === "1" && { isPaired: true }),
    successor: readSuccessor(fields.get("successor")) ?? "unasked",
  };
}

export function isSameAdvice(a: Advice, b: Advice): boolean {
  return a.isPublished === b.isPublished && a.wantsAnother === b.wantsAnother &&
    a.isPaired === b.isPaired && readSuccessor(a.successor) === readSuccessor(b.successor);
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

export function encodeLeaving(box: Box): Record<string, string> {
  return { ...encodeBox(box), leaving: "1" };
}

/** Says that a backend's name has lost an address to which a connection is open. */
export function encodeMoved(target: TunnelTarget): Record<string, string> {
  return { moved: target };
}

export function decodeMoved(notice: HeaderFields): TunnelTarget | undefined {
  return notice.get("moved");
}

export function isLeaving(notice: HeaderFields): boolean {
  return notice.get("leaving") === "1";
}

export function isUrgent(greeting: HeaderFields): boolean {
  return greeting.get("urgent") === "1";
}
