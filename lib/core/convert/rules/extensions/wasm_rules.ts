/** Rules for Wasm modules, shared by WasmPlugin and TrafficExtension. */
import { utf8Length } from "../../../../base/wire/utf8.ts";
import type { VmConfig } from "../../../../base/wire/istio.ts";
import { parseGoRequestUrl, parseGoUrl } from "../syntax/go_url.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import { checkPortNumber } from "../ports.ts";
import { forEachRepeated } from "../repeated.ts";

/** The module fields that both kinds have. */
export interface WasmModule {
  readonly url: string;
  readonly sha256: string;
  readonly imagePullSecret: string;
  readonly pluginName: string;
  readonly vmConfig?: VmConfig;
}

/** Selects the traffic that an extension applies to. */
export interface TrafficMatch {
  readonly match: readonly { readonly ports: readonly { readonly number: number }[] }[];
}

const SCHEMES: ReadonlySet<string> = new Set(["", "file", "http", "https", "oci"]);
const MAX_SECRET_NAME_BYTES = 253;
const MAX_NAME_BYTES = 256;

const url: PartRule<WasmModule> = {
  id: "istio/wasm-url",
  severity: "error",
  check: ({ url }, report) => {
    const path = ["url"];
    const hint = "use a URL such as oci://registry.example.com/filter:v1, https:// or file://";
    if (url === "") return report({ path, message: "module URL is required", hint });
    const scheme = schemeOf(url);
    if (scheme === undefined) {
      return report({ path, message: `invalid URL ${quote(url)}`, hint });
    }
    if (SCHEMES.has(scheme)) return;
    report({ path, message: `unsupported URL scheme ${quote(scheme)}`, hint });
  },
};

const sha256: PartRule<WasmModule> = {
  id: "istio/wasm-checksum",
  severity: "error",
  check: ({ sha256 }, report) => {
    if (sha256 === "" || /^[a-f0-9]{64}$/.test(sha256)) return;
    report({
      path: ["sha256"],
      message: `invalid SHA-256 checksum ${quote(sha256)}`,
      hint: "use 64 lowercase hex digits, as printed by `sha256sum`",
    });
  },
};

const names: PartRule<WasmModule> = {
  id: "istio/wasm-name-length",
  severity: "error",
  check: ({ imagePullSecret, pluginName }, report) => {
    if (exceedsBytes(imagePullSecret, MAX_SECRET_NAME_BYTES)) {
      report({ path: ["imagePullSecret"], message: `name exceeds ${MAX_SECRET_NAME_BYTES} bytes` });
    }
    if (exceedsBytes(pluginName, MAX_NAME_BYTES)) {
      report({ path: ["pluginName"], message: `name exceeds ${MAX_NAME_BYTES} bytes` });
    }
  },
};

const environment: PartRule<WasmModule> = {
  id: "istio/wasm-env",
  severity: "error",
  check: ({ vmConfig }, report) => {
    const env = vmConfig?.env ?? [];
    env.forEach(({ name, value, valueFrom }, index) => {
      const path = ["vmConfig", "env", index];
      if (name === "") {
        report({ path: [...path, "name"], message: "variable name is required" });
      } else if (exceedsBytes(name, MAX_NAME_BYTES)) {
        report({ path: [...path, "name"], message: `name exceeds ${MAX_NAME_BYTES} bytes` });
      }
      if (valueFrom === "INLINE" || value === "") return;
      report({
        path: [...path, "value"],
        message: "a variable can have a value only if valueFrom is INLINE",
        hint: "remove `value`, or set valueFrom to INLINE",
      });
    });
    forEachRepeated(env, ({ name }) => name, (index, first) =>
      report({
        path: ["vmConfig", "env", index, "name"],
        message: `entry ${first} has the same name, ${quote(env[index]!.name)}`,
      }));
  },
};

export const WASM_RULES: readonly PartRule<WasmModule>[] = [url, sha256, names, environment];

/** Validates the port numbers in `match`. */
export const MATCH_PORT: PartRule<TrafficMatch> = {
  id: "istio/match-port",
  severity: "error",
  check: ({ match }, report) => {
    match.forEach(({ ports }, index) =>
      ports.forEach(({ number }, port) =>
        checkPortNumber(["match", index, "ports", port, "number"], number, report)
      )
    );
  },
};

/** Returns a module URL's scheme, or undefined if it is invalid. No scheme means an image name. */
function schemeOf(text: string): string | undefined {
  const absolute = parseGoRequestUrl(text);
  const image = `http://${text}`;
  const url = absolute ?? parseGoRequestUrl(image);
  if (url === undefined || parseGoUrl(absolute === undefined ? image : text) === undefined) {
    return undefined;
  }
  return url.scheme;
}

function exceedsBytes(text: string, bytes: number): boolean {
  return text.length * 3 > bytes && utf8Length(text) > bytes;
}
