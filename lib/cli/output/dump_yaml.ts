/**
 * Serializes YAML that is also safe for YAML 1.1 parsers such as kubectl's, which read more plain
 * scalars as numbers than YAML 1.2 does.
 */
import { defineScalarTag, dump, DUMP_SCHEMA, NOT_RESOLVED } from "js-yaml";
import { isNumberInYaml11 } from "../../config/yaml/plain_scalars.ts";

/** A tag that matches no value. It forces quotes around strings that YAML 1.1 reads as numbers. */
const YAML_11_NUMBER = defineScalarTag<number>("tag:pinnace,2026:number", {
  implicit: true,
  resolve: (text) => (isNumberInYaml11(text) ? 0 : NOT_RESOLVED),
  identify: () => false,
});

const SCHEMA = DUMP_SCHEMA.withTags(YAML_11_NUMBER);

/** Serializes a value as YAML, wrapped at about 100 columns. */
export function dumpYaml(value: unknown): string {
  return dump(value, { lineWidth: 100, schema: SCHEMA });
}
