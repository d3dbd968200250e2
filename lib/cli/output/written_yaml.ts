/**
 * Values as YAML that others read as they are: kubectl too, which takes more texts for numbers than YAML 1.2.
 *
 * @module
 */
import { defineScalarTag, dump, DUMP_SCHEMA, NOT_RESOLVED } from "js-yaml";
import { isNumberInYaml11 } from "../../config/yaml/plain_scalars.ts";

/** A tag that no value has: it is there so that texts which look like it are put in quotes. */
const NUMBERS_ELSEWHERE = defineScalarTag<number>("tag:pinnace,2026:number", {
  implicit: true,
  resolve: (text) => (isNumberInYaml11(text) ? 0 : NOT_RESOLVED),
  identify: () => false,
});

const SCHEMA = DUMP_SCHEMA.withTags(NUMBERS_ELSEWHERE);

/** The value as YAML, its lines about 100 characters long. */
export function writtenYaml(value: unknown): string {
  return dump(value, { lineWidth: 100, schema: SCHEMA });
}
