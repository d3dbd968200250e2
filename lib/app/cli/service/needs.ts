/** Finds what a configuration needs from its machine: files, variables and ports. */
import { delimiter, dirname, resolve } from "node:path";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { findIncluded, findRoot } from "../../../core/config/files/files.ts";
import { splitPattern } from "../../../core/config/files/paths.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type HostPort, parseHostPort } from "../../../core/config/settings/address.ts";
import { expand } from "../../../core/config/settings/expand.ts";
import { expandTlsFiles } from "../../../core/config/settings/expand_files.ts";
import { settingsSchema } from "../../../core/config/settings/schema.ts";
import { formsOf, schemasAt, traitsOf } from "../../../core/config/settings/traits.ts";
import { isFolder } from "../../daemon/config/store_path.ts";
import { sparePathOf } from "../../../core/net/tls/spare_files.ts";
import type { KubernetesSinkSettings, Settings } from "../../../base/model/settings.ts";
import { mayBeEnrolled } from "../../../core/net/tls/enrolled.ts";
import { tlsPaths } from "../../../core/net/tls/tls_files.ts";
import { SetupError } from "../certs/setup_error.ts";
import { tlsFilesIn } from "../certs/tls_folder.ts";
import { exists } from "../certs/write_files.ts";
import { type ReadConfig, readConfig } from "../read_config.ts";
import { type KubeconfigUse, type UsedPart, usedParts } from "./kubeconfig_parts.ts";

/** A value that names files. All paths but `written` are absolute. */
export interface Reference {
  readonly kind: "include" | "exclude" | "credential";
  readonly written: string;
  /** The files in which the value may be written. */
  readonly holders: readonly string[];
  /** The folder at which a relative value starts. */
  readonly base: string;
  /** The value with its variables expanded. Only a kubeconfig can have several parts. */
  readonly parts: readonly string[];
  /** The files that it refers to, and the folder that holds them if it names one. */
  readonly paths: readonly string[];
  /** The text that a copy gets, for those of the files of which the service needs only a part. */
  readonly excerpts?: ReadonlyMap<string, string>;
}

export const CA_VARIABLES: readonly string[] = ["SSL_CERT_FILE", "DENO_CERT"];

export const PROXY_VARIABLES: readonly string[] = ["HTTPS", "HTTP", "ALL", "NO"]
  .flatMap((prefix) => [`${prefix}_PROXY`, `${prefix.toLowerCase()}_proxy`]);

const KUBECONFIG_PATHS = /^(?:certificate-authority|client-(?:certificate|key)|token(?:F|-f)ile)$/;

/** `config` is absolute, and `read` has no errors. */
export function referencesOf(config: string, read: ReadConfig): Reference[] {
  const root = findRoot(config);
  const base = root.folder;
  const main = root.files.map(({ path }) => path);
  const { include } = read.result.settings!;
  const included = new Set(findIncluded(include, root).files.map(({ path }) => path));
  const references = include.flatMap((written): Reference[] => {
    const common = { written, holders: main, base };
    if (written.startsWith("!")) {
      return [{ ...common, kind: "exclude", parts: [written.slice(1)], paths: [] }];
    }
    const files = findIncluded([written], root).files.map(({ path }) => path);
    const start = [splitPattern(base, written).base].filter(isFolder);
    const paths = [...start, ...files.filter((path) => included.has(path))];
    return [{ ...common, kind: "include", parts: [written], paths }];
  });

  const used = usedParts(kubeconfigUses(read));
  for (const { settings } of read.written) {
    for (const [path, written] of stringsIn(settings)) {
      const forms = schemasAt(settingsSchema, path).flatMap(formsOf);
      if (!forms.some((form) => traitsOf(form).isPath)) continue;
      if (path.at(-1) === "kubeconfig") references.push(...kubeconfigs(written, main, base, used));
      else references.push(credential(written, [expanded(written)], main, base));
    }
  }
  for (const written of healthCheckPaths(read)) {
    references.push(credential(written, [expanded(written)], [...main, ...included], base));
  }
  return references;
}

export function credential(
  written: string,
  parts: readonly string[],
  holders: readonly string[],
  base: string,
): Reference {
  // Other files in a TLS folder, such as the key of a CA, are not for the service.
  const paths = parts.map((part) => resolve(base, part))
    .flatMap((path) => isFolder(path) ? [path, ...tlsFilesIn(path).filter(exists)] : [path]);
  return { kind: "credential", written, parts, holders, base, paths };
}

export function kubeconfigUses({ result, folder }: ReadConfig): KubeconfigUse[] {
  return result.settings!.sinks.flatMap((sink) => {
    const { kubeconfig, context } = (sink as Partial<KubernetesSinkSettings>).kubernetes ?? {};
    if (kubeconfig === undefined) return [];
    const files = presentParts(kubeconfig, folder).map((part) => resolve(folder, part));
    return { files, context };
  });
}

/** Returns the files of a kubeconfig's path, or of a list of them, that exist. */
function presentParts(written: string, base: string): string[] {
  const text = expanded(written);
  const isPresent = (part: string): boolean => part !== "" && exists(resolve(base, part));
  return isPresent(text) ? [text] : text.split(delimiter).filter(isPresent);
}

/** Returns the reference to a kubeconfig or a list of them, and the references in their used parts. */
function kubeconfigs(
  written: string,
  holders: readonly string[],
  base: string,
  used: ReadonlyMap<string, UsedPart>,
): Reference[] {
  const found = presentParts(written, base);
  const outer = credential(written, found.length > 0 ? found : [expanded(written)], holders, base);
  const excerpts = new Map<string, string>();
  const references: Reference[] = [{ ...outer, excerpts }];
  for (const file of found.map((part) => resolve(base, part))) {
    const { fields, text } = used.get(file) ?? {};
    if (text !== undefined) excerpts.set(file, text);
    for (const [path, value] of stringsIn(fields)) {
      if (!KUBECONFIG_PATHS.test(String(path.at(-1))) || value === "") continue;
      const inner = credential(value, [value], [file], dirname(file));
      // Another program may create it later, as it does a token.
      if (inner.paths.every(exists)) references.push(inner);
    }
  }
  return references;
}

function healthCheckPaths({ services }: ReadConfig): Set<string> {
  const strings = services.flatMap(({ service }) => stringsIn(service.healthCheck?.tls?.files));
  return new Set(strings.filter(([[key]]) => key !== "kind").map(([, written]) => written));
}

/** Returns the names of the variables that the configuration refers to. */
export function variablesOf(config: string): Set<string> {
  const names = new Set<string>();
  // Loading replaces some references, as in `instance`, and leaves others for the time of use.
  const read = readConfig(config, (name) => {
    if (!PROXY_VARIABLES.includes(name)) names.add(name);
    return Deno.env.get(name);
  });
  const values = read.written.flatMap(({ settings }) => stringsIn(settings));
  for (const text of [...values.map(([, value]) => value), ...healthCheckPaths(read)]) {
    expand(text, (name) => void names.add(name));
  }
  return names;
}

export function usesEnvironmentProxy({ result }: ReadConfig): boolean {
  return stringsIn(result.settings).some(([path, text]) =>
    path.at(-1) === "proxy" && text === "env"
  );
}

/** Returns the TLS files of each identity from `pinnace join`, which the service renews. */
export async function renewedFiles({ result, folder }: ReadConfig): Promise<string[]> {
  const paths: string[] = [];
  for (const { tls } of result.settings!.sinks) {
    const found = tls && expandTlsFiles(tls.files, { folder });
    if (!found?.ok || !await mayBeEnrolled(found.files)) continue;
    const files = tlsPaths(found.files);
    paths.push(...Object.values(files), sparePathOf(files.cert!));
    if (files.ca !== undefined) paths.push(sparePathOf(files.ca));
  }
  return paths;
}

/** Returns the fixed addresses that the service listens on. */
export function listenersOf({ admin, listen, receive }: Settings): HostPort[] {
  return [admin, receive?.address, ...listen.map(({ address }) => address)]
    .flatMap((address) => address === undefined ? [] : parseHostPort(expanded(address)) ?? [])
    .filter(({ port }) => port !== 0);
}

function expanded(text: string): string {
  const expansion = expand(text);
  if (!expansion.ok) throw new SetupError(expansion.message, expansion.hint);
  return expansion.text;
}

function stringsIn(value: unknown, path: Path = []): [Path, string][] {
  if (typeof value === "string") return [[path, value]];
  if (!Array.isArray(value) && !isMapping(value)) return [];
  const entries = Array.isArray(value) ? [...value.entries()] : Object.entries(value);
  return entries.flatMap(([key, inner]) => stringsIn(inner, [...path, key]));
}
