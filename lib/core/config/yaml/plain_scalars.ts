/**
 * Detects plain (unquoted) scalars that have different values in YAML 1.1 and 1.2. Pinnace reads
 * YAML 1.2, while kubectl and Istio read manifests as YAML 1.1.
 */
import { type Event, EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from "js-yaml";

export interface PlainScalar {
  /** The index of its document. */
  readonly document: number;
  readonly text: string;
  /** Its offset in the file's text. */
  readonly offset: number;
  /** Whether it is a mapping key. */
  readonly isKey: boolean;
}

/** Booleans that exist only in YAML 1.1. */
const BOOLEAN = /^(?:y|Y|n|N|yes|Yes|YES|no|No|NO|on|On|ON|off|Off|OFF)$/;
/** Numbers with a leading zero, which YAML 1.1 treats as octal. */
const OCTAL = /^[-+]?0[0-9_]+$/;
/** Numbers in kubectl's YAML 1.1 (sigs.k8s.io/yaml), after underscores are removed. */
const NUMBER =
  /^[-+]?(?:0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO][0-7]+|(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?)$/;
const CANONICAL = /^(?:0|[1-9][0-9]*)$/;
/** Numbers in the YAML 1.2 core schema. */
const NUMERIC =
  /^(?:0x[0-9a-fA-F]+|0o[0-7]+|[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?)$/;

/** Describes a plain scalar's YAML 1.1 value for messages, or returns undefined if 1.2 agrees. */
export function meaningInYaml11(text: string): string | undefined {
  if (BOOLEAN.test(text)) return /^(?:y|yes|on)$/i.test(text) ? "true" : "false";
  if (!/^[-+.\d]/.test(text)) return undefined;
  if (!OCTAL.test(text) && (!isNumberInYaml11(text) || NUMERIC.test(text))) return undefined;
  return /^[-+]?0[0-7_]+$/.test(text) ? "an octal number" : "a YAML 1.1 number";
}

/** Returns whether kubectl and Istio read a plain scalar as a number. */
export function isNumberInYaml11(text: string): boolean {
  // Underscores are ignored, except at the start or directly after a leading point.
  return !/^(?:_|\._)/.test(text) && NUMBER.test(text.replaceAll("_", ""));
}

/** Returns whether a plain key is either not a number or a canonical non-negative integer. */
export function isUnambiguousKey(text: string): boolean {
  return CANONICAL.test(text) || !NUMERIC.test(text);
}

/** Yields every plain scalar in source order, at most one per event. */
export function* plainScalars(text: string, events: readonly Event[]): Iterable<PlainScalar> {
  // For each open collection: whether it is a mapping, and whether a key comes next.
  const open: { readonly mapping: boolean; key: boolean }[] = [];
  let document = -1;
  for (const event of events) {
    const parent = open.at(-1);
    const isKey = parent?.mapping === true && parent.key;
    if (event.type === EVENT_ID.POP) {
      open.pop();
      continue;
    }
    if (parent?.mapping === true) parent.key = !parent.key;
    if (event.type === EVENT_ID.DOCUMENT) {
      document++;
      open.push({ mapping: false, key: false });
    } else if (event.type === EVENT_ID.MAPPING || event.type === EVENT_ID.SEQUENCE) {
      open.push({ mapping: event.type === EVENT_ID.MAPPING, key: true });
    } else if (event.type === EVENT_ID.SCALAR && isPlain(event)) {
      yield { document, text: getScalarValue(text, event), offset: event.valueStart, isKey };
    }
  }
}

function isPlain({ style, tagStart }: ScalarEvent): boolean {
  return style === SCALAR_STYLE.PLAIN && tagStart < 0;
}
