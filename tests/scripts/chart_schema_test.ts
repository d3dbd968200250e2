import { assertEquals } from "@std/assert";
import { chartConfigSchema, VALUES_SCHEMA } from "../../scripts/chart_schema.ts";

Deno.test("chart: values.schema.json has the current settings; if not, run deno task schema", () => {
  const { definitions } = JSON.parse(Deno.readTextFileSync(VALUES_SCHEMA));
  assertEquals(definitions.config, JSON.parse(JSON.stringify(chartConfigSchema())));
});
