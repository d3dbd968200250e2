/**
 * Serializes YAML that is also safe for YAML 1.1 parsers such as kubectl's, which read more plain
 * scalars as numbers than YAML 1.2 does.
 */
import {
  defineScalarTag,
  type Document,
  dump,
  DUMP_SCHEMA,
  NOT_RESOLVED,
  SCALAR_STYLE,
  visit,
} from "js-yaml";
import { isNumberInYaml11 } from "../../../core/config/yaml/plain_scalars.ts";

/** A tag that matches no value. It forces quotes around strings that YAML 1.1 reads as numbers. */
const YAML_11_NUMBER = defineScalarTag<number>("tag:pinnace,2026:number", {
  implicit: true,
  resolve: (text) => (isNumberInYaml11(text) ? 0 : NOT_RESOLVED),
  identify: () => false,
});

const SCHEMA = DUMP_SCHEMA.withTags(YAML_11_NUMBER);

/** Control and format characters, such as bidi overrides. The serializer escapes only some. */
const INVISIBLE = /[^\P{Cc}\n]|[\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Serializes a value as YAML that is safe to print, wrapped at about 100 columns. */
export function dumpYaml(value: unknown): string {
  const text = dump(value, { lineWidth: 100, schema: SCHEMA, transform: quoteInvisible });
  return text.replace(INVISIBLE, escapeCharacter);
}

/** YAML reads escapes only between double quotes. */
function quoteInvisible(documents: Document[]): void {
  visit(documents, (node) => {
    if (node.kind !== "scalar" || node.value.search(INVISIBLE) < 0) return;
    node.style = SCALAR_STYLE.DOUBLE_QUOTED;
  });
}

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0)!.toString(16);
  return code.length > 4 ? `\\U${code.padStart(8, "0")}` : `\\u${code.padStart(4, "0")}`;
}
