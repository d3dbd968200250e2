/**
 * Rules for Wasm modules, which a WasmPlugin is and a TrafficExtension may hold.
 *
 * @module
 */
import type { VmConfig } from "../../../wire/istio.ts";
import { parseGoRequestUrl, parseGoUrl } from "../syntax/go_url.ts";
import { quote } from "../names.ts";
import type { PartRule } from "../part_rules.ts";
import { checkPortNumber } from "../ports.ts";
import { forEachRepeated } from "../repeated.ts";

/** What kinds that load a module say of it. */
export interface WasmModule {
  readonly url: string;
  readonly sha256: string;
  readonly imagePullSecret: string;
  readonly pluginName: string;
  readonly vmConfig?: VmConfig;
}

/** Where traffic is taken up. */
export interface TrafficMatch {
  readonly match: readonly { readonly ports: readonly { readonly number: number }[] }[];
}

const SCHEMES: ReadonlySet<string> = new Set(["", "file", "http", "https", "oci"]);
const SECRET_LENGTH = 253;
const NAME_LENGTH = 256;
const encoder = new TextEncoder();

const url: PartRule<WasmModule> = {
  id: "istio/wasm-url",
  severity: "error",
  check: ({ url }, report) => {
    const path = ["url"];
    const hint = "oci://registry.example.com/filter:v1, https:// or file://";
    if (url === "") return report({ path, message: "nothing says where the module is", hint });
    const scheme = schemeOf(url);
    if (scheme === undefined) {
      return report({ path, message: `${quote(url)} is no URL`, hint });
    }
    if (SCHEMES.has(scheme)) return;
    report({ path, message: `no module is fetched by ${quote(scheme)}`, hint });
  },
};

const sha256: PartRule<WasmModule> = {
  id: "istio/wasm-checksum",
  severity: "error",
  check: ({ sha256 }, report) => {
    if (sha256 === "" || /^[a-f0-9]{64}$/.test(sha256)) return;
    report({
      path: ["sha256"],
      message: `${quote(sha256)} is no SHA-256`,
      hint: "64 digits of 0-9 and a-f, as `sha256sum` writes them",
    });
  },
};

const names: PartRule<WasmModule> = {
  id: "istio/wasm-name-length",
  severity: "error",
  check: ({ imagePullSecret, pluginName }, report) => {
    if (isLonger(imagePullSecret, SECRET_LENGTH)) {
      report({ path: ["imagePullSecret"], message: `more than ${SECRET_LENGTH} bytes of a name` });
    }
    if (isLonger(pluginName, NAME_LENGTH)) {
      report({ path: ["pluginName"], message: `more than ${NAME_LENGTH} bytes of a name` });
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
        report({ path: [...path, "name"], message: "a variable needs a name" });
      } else if (isLonger(name, NAME_LENGTH)) {
        report({ path: [...path, "name"], message: `more than ${NAME_LENGTH} bytes of a name` });
      }
      if (valueFrom === "INLINE" || value === "") return;
      report({
        path: [...path, "value"],
        message: "a variable that is taken from elsewhere has no value of its own",
        hint: "remove `value`, or make valueFrom INLINE",
      });
    });
    forEachRepeated(env, ({ name }) => name, (index, first) =>
      report({
        path: ["vmConfig", "env", index, "name"],
        message: `entry ${first} has the same name, ${quote(env[index]!.name)}`,
      }));
  },
};

/** Rules for a module. */
export const WASM_RULES: readonly PartRule<WasmModule>[] = [url, sha256, names, environment];

/** The rule for the ports where traffic is taken up. */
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

/** The scheme of a module's URL; one without counts as an image's name. Undefined: it is no URL. */
function schemeOf(text: string): string | undefined {
  const whole = parseGoRequestUrl(text);
  const image = `http://${text}`;
  const url = whole ?? parseGoRequestUrl(image);
  if (url === undefined || parseGoUrl(whole === undefined ? image : text) === undefined) {
    return undefined;
  }
  return url.scheme;
}

function isLonger(text: string, bytes: number): boolean {
  return text.length * 3 > bytes && encoder.encode(text).length > bytes;
}
