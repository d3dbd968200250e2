/** Rules for a WasmPlugin. */
import type { WasmPlugin } from "../../../../base/wire/istio.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { forParts } from "../part_rules.ts";
import type { Rule } from "../rule.ts";
import { TARGET_RULES } from "../target_rules.ts";
import { MATCH_PORT, WASM_RULES } from "./wasm_rules.ts";

export const WASM_PLUGIN_RULES: readonly Rule<WasmPlugin>[] = [
  ...METADATA_RULES,
  ...TARGET_RULES,
  ...forParts([...WASM_RULES, MATCH_PORT], (spec: WasmPlugin) => [[[], spec]]),
];
