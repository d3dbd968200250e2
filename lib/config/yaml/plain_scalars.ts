/**
 * Plain scalars (texts without quotes) that YAML 1.1 and YAML 1.2 read as different values. Our own files
 * are YAML 1.2. Manifests are read as YAML 1.1 by kubectl and Istio, so that such a scalar would mean one
 * thing here and another there.
 *
 * @module
 */
import { type Event, EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from "js-yaml";

/** A plain scalar of a document. */
export interface PlainScalar {
  /** Index of its document. */
  readonly document: number;
  readonly text: string;
  /** Offset in the text of the file. */
  readonly offset: number;
  /** Whether it is the key of a mapping. */
  readonly isKey: boolean;
}

/** Booleans of YAML 1.1 alone. */
const BOOLEAN = /^(?:y|Y|n|N|yes|Yes|YES|no|No|NO|on|On|ON|off|Off|OFF)$/;
/** Numbers of another value in YAML 1.1: octal ones. */
const OCTAL = /^[-+]?0[0-9_]+$/;
/** Numbers of kubectl's YAML (1.1, by sigs.k8s.io/yaml), their underscores taken out. */
const NUMBER =
  /^[-+]?(?:0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO][0-7]+|(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?)$/;
const CANONICAL = /^(?:0|[1-9][0-9]*)$/;
/** Numbers of YAML 1.2's core schema. */
const NUMERIC =
  /^(?:0x[0-9a-fA-F]+|0o[0-7]+|[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?)$/;

/** What YAML 1.1 makes of a plain scalar, where that is another value than in YAML 1.2: for a person. */
export function meaningInYaml11(text: string): string | undefined {
  if (BOOLEAN.test(text)) return /^(?:y|yes|on)$/i.test(text) ? "true" : "false";
  if (!OCTAL.test(text) && (!isNumberInYaml11(text) || NUMERIC.test(text))) return undefined;
  return /^[-+]?0[0-7_]+$/.test(text) ? "an octal number" : "another number";
}

/** Whether kubectl and Istio read a plain scalar as a number. */
export function isNumberInYaml11(text: string): boolean {
  // Underscores count for nothing, but a number begins with none, nor does one after its point.
  return !/^(?:_|\._)/.test(text) && NUMBER.test(text.replaceAll("_", ""));
}

/** Whether a plain key that YAML reads as a number is written as that number is, so that its text is sure. */
export function isSureKey(text: string): boolean {
  return CANONICAL.test(text) || !NUMERIC.test(text);
}

/** Every plain scalar of a text, in its order. Their number is bounded by that of the events. */
export function* plainScalars(text: string, events: readonly Event[]): Iterable<PlainScalar> {
  // Of each open collection whether it is a mapping, and whether a key comes next.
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
