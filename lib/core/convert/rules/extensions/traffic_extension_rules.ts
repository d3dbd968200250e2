/** Rules for a TrafficExtension. */
import { utf8Length } from "../../../../base/wire/utf8.ts";
import type { TrafficExtension } from "../../../../base/wire/istio.ts";
import { METADATA_RULES } from "../metadata_rules.ts";
import { forParts } from "../part_rules.ts";
import type { Rule } from "../rule.ts";
import { TARGET_RULES } from "../target_rules.ts";
import { MATCH_PORT, WASM_RULES } from "./wasm_rules.ts";

/** Maximum size of a Lua script, in bytes. */
const MAX_SCRIPT_BYTES = 65_536;

const body: Rule<TrafficExtension> = {
  id: "istio/extension-body",
  severity: "error",
  check: ({ spec }, report) => {
    if ((spec.wasm === undefined) !== (spec.lua === undefined)) return;
    report({
      path: [],
      message: spec.wasm === undefined
        ? "extension has neither a Wasm module nor a Lua script"
        : "an extension cannot have both a Wasm module and a Lua script",
      hint: "set either wasm or lua",
    });
  },
};

const script: Rule<TrafficExtension> = {
  id: "istio/lua-code",
  severity: "error",
  check: ({ spec }, report) => {
    if (spec.lua === undefined) return;
    const path = ["lua", "inlineCode"];
    const { inlineCode } = spec.lua;
    if (inlineCode === "") return report({ path, message: "Lua script is empty" });
    if (utf8Length(inlineCode) <= MAX_SCRIPT_BYTES) return;
    report({ path, message: `Lua script exceeds ${MAX_SCRIPT_BYTES} bytes` });
  },
};

export const TRAFFIC_EXTENSION_RULES: readonly Rule<TrafficExtension>[] = [
  ...METADATA_RULES,
  ...TARGET_RULES,
  body,
  script,
  ...forParts(
    WASM_RULES,
    ({ wasm }: TrafficExtension) => wasm === undefined ? [] : [[["wasm"], wasm]],
  ),
  ...forParts([MATCH_PORT], (spec: TrafficExtension) => [[[], spec]]),
];
