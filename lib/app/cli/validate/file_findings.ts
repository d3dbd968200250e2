/**
 * Validates the certificate, key, token, password and kubeconfig files that a configuration refers
 * to. They are read with the same code that the daemon uses.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseHostPort } from "../../../core/config/settings/address.ts";
import { expandFile, expandTlsFiles } from "../../../core/config/settings/expand_files.ts";
import type { WrittenSettings } from "../../../core/config/load.ts";
import { includedServers } from "../../../core/config/settings/include.ts";
import { settingsSchema } from "../../../core/config/settings/schema.ts";
import { type Access, type BearerSettings, expandRule } from "../../../base/model/access.ts";
import type { Finding } from "../../../base/model/finding.ts";
import { kubernetesSinks } from "../../../base/model/kubernetes_sinks.ts";
import type {
  DialSettings,
  KubernetesSettings,
  ReceiveSettings,
  SinkSettings,
  TlsFiles,
} from "../../../base/model/settings.ts";
import { readClientTls } from "../../../core/net/tls/client_tls.ts";
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { TlsServer, type TlsServerOptions } from "../../../core/net/tls/tls_server.ts";
import { readToken, TokenFileError } from "../../../base/util/token_file.ts";
import { Keyring } from "../../../core/net/auth/keyring.ts";
import { KubeconfigError } from "../../../kubernetes/api/kubeconfig.ts";
import { portOf } from "../../../sources/receiver/stream/listener.ts";
import { LoginError, readLine } from "../../../sources/registries/nacos/login.ts";
import { TLS_FOLDER } from "../init/defaults.ts";
import type { ReadConfig } from "../read_config.ts";
import { checkKubeconfig } from "./kubeconfig_check.ts";

type Path = NonNullable<Finding["path"]>;

/** A problem with a file, and the path of the setting that refers to it. */
interface FileProblem {
  readonly path: Path;
  readonly message: string;
  readonly hint?: string;
  readonly severity?: "note";
}

/** The timeout for reading the files of one setting, in milliseconds. */
export const READ_TIMEOUT = 10_000;

/**
 * Validates the files that the settings refer to. Problems are only warnings, because the files may
 * be in place by the time that Pinnace runs. `folder` is the absolute base of relative paths.
 */
export async function fileFindings(
  written: readonly WrittenSettings[],
  folder: string,
  { mayBeCheckout = false } = {},
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const { file, settings } of written) {
    for (const problem of await checkFiles(settings, folder, mayBeCheckout)) {
      findings.push({ severity: "warning", rule: "config/files", position: { file }, ...problem });
    }
  }
  return findings;
}

/** Validates the TLS files of health checks. Equal settings are reported at their first service. */
export async function healthCheckFindings(
  { services, folder, pathOf }: ReadConfig,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const seen = new Set<string>();
  for (const loaded of services) {
    const tls = loaded.service.healthCheck?.tls;
    if (tls === undefined || seen.has(JSON.stringify(tls))) continue;
    seen.add(JSON.stringify(tls));
    const position = { file: resolve(folder, loaded.file) };
    const path = [...pathOf(loaded) ?? [], "healthCheck"];
    for (const problem of await checkDialFiles({ tls }, path, folder)) {
      findings.push({
        severity: "warning",
        rule: "config/files",
        subject: loaded.name,
        position,
        ...problem,
      });
    }
  }
  return findings;
}

async function checkFiles(
  written: WrittenSettings["settings"],
  folder: string,
  mayBeCheckout: boolean,
): Promise<FileProblem[]> {
  const { listen, admin: { adminAccess }, sinks, verify = [], alerts, receive } = settingsSchema
    .parse(written);
  const problems: FileProblem[] = [];
  for (const [index, listener] of listen.entries()) {
    problems.push(...await checkPortFiles(listener, ["listen", index], folder));
  }
  if (adminAccess !== undefined) {
    problems.push(...await checkPortFiles(adminAccess, ["admin"], folder));
  }
  const outbound = [
    ...sinks.map((sink, index) => [["sinks", index], sink] as const),
    ...(written.include ?? []).flatMap((item, index) =>
      includedServers([item]).map((one) => [["include", index], one] as const)
    ),
  ];
  for (const [path, dial] of outbound) {
    const found = await checkDialFiles(dial, path, folder);
    const isCheckout = mayBeCheckout && path[0] === "sinks" && lacksSiteKeys(dial, folder);
    problems.push(
      ...found.map((one) => isCheckout && one.path.at(-1) === "tls" ? asNote(one) : one),
    );
  }
  for (const [path, entry] of outbound) {
    problems.push(...await checkLoginFiles(entry, path, folder));
  }
  const calls = [
    ...verify.map((one, index) =>
      [Array.isArray(written.verify) ? ["verify", index] : ["verify"], one] as const
    ),
    ...(alerts === undefined ? [] : [[["alerts"], alerts] as const]),
  ];
  for (const [path, call] of calls) problems.push(...await checkDialFiles(call, path, folder));
  for (const sink of kubernetesSinks({ sinks })) {
    const path = ["sinks", sinks.indexOf(sink), "kubernetes", "kubeconfig"];
    problems.push(...await checkClusterFiles(sink.kubernetes, path, folder));
  }
  if (receive?.receive === undefined) return problems;
  return [...problems, ...await checkReceiveFiles(receive.receive, folder)];
}

/** The folder in which `pinnace join` puts a site's key must stay out of Git, so a checkout lacks it. */
function lacksSiteKeys({ tls }: Partial<DialSettings>, folder: string): boolean {
  const files = tls && filesOf(tls.files, folder);
  const keys = resolve(folder, TLS_FOLDER);
  return files?.kind === "folder" && resolve(files.folder) === keys && !existsSync(keys);
}

function asNote(problem: FileProblem): FileProblem {
  const hint = "that is right for a checkout; on the site's machine, `pinnace join` creates it";
  return { ...problem, severity: "note", hint };
}

/** Returns the TLS problems that would keep a port closed or make it log a warning. */
async function checkServerFiles(
  tls: TlsFiles | undefined,
  options: Pick<TlsServerOptions, "allow" | "certificate">,
  path: Path,
  folder: string,
): Promise<FileProblem[]> {
  const files = tls && filesOf(tls, folder);
  if (files === undefined) return [];
  try {
    await using server = await TlsServer.open({ files, ...options });
    const { problem } = server.status();
    return problem === undefined ? [] : [{ path, message: problem.message, hint: problem.hint }];
  } catch (error) {
    return [{ path, ...describeError(error) }];
  }
}

/** Returns undefined if a path cannot be expanded, which settings validation already reports. */
function filesOf(tls: TlsFiles, folder: string): TlsFiles | undefined {
  const expanded = expandTlsFiles(tls, { folder });
  return expanded.ok ? expanded.files : undefined;
}

/** Returns the file problems that would fail an outbound connection before it starts. */
async function checkDialFiles(
  { address = "", tls, tokenFile, tunnel }: Partial<DialSettings> & Pick<SinkSettings, "tunnel">,
  path: Path,
  folder: string,
): Promise<FileProblem[]> {
  const problems: FileProblem[] = [];
  const files = tls && filesOf(tls.files, folder);
  if (files !== undefined) {
    const { host = "" } = parseHostPort(address) ?? {};
    try {
      const { cert } = await readClientTls(
        { ...tls, files },
        host,
        AbortSignal.timeout(READ_TIMEOUT),
      );
      if (tunnel !== undefined && cert === undefined && files.kind === "folder") {
        const message = "`tunnel` requires mutual TLS, but the folder has no client certificate";
        problems.push({ path: [...path, "tls"], message, hint: "add tls.crt and tls.key" });
      }
    } catch (error) {
      problems.push({ path: [...path, "tls"], ...describeError(error) });
    }
  }
  const token = tokenFile === undefined ? undefined : expandFile(tokenFile, { folder });
  if (token?.ok) {
    try {
      await readToken(token.path);
    } catch (error) {
      problems.push({ path: [...path, "tokenFile"], ...describeError(error) });
    }
  }
  return problems;
}

const LOGIN_FILES = [["usernameFile", "username"], ["passwordFile", "password"]] as const;

/** Returns the file problems that would fail a login to Nacos. */
async function checkLoginFiles(entry: object, path: Path, folder: string): Promise<FileProblem[]> {
  const problems: FileProblem[] = [];
  for (const [key, what] of LOGIN_FILES) {
    const written = (entry as Partial<Record<typeof key, string>>)[key];
    const file = written === undefined ? undefined : expandFile(written, { folder });
    if (!file?.ok) continue;
    try {
      await readLine(file.path, what);
    } catch (error) {
      if (!(error instanceof LoginError)) throw error;
      problems.push({ path: [...path, key], message: error.detail, hint: error.remedy });
    }
  }
  return problems;
}

/** A pod's service account is not checked, because `validate` usually runs elsewhere. */
async function checkClusterFiles(
  settings: KubernetesSettings,
  path: Path,
  folder: string,
): Promise<FileProblem[]> {
  const { kubeconfig } = settings;
  if (kubeconfig === undefined || !expandFile(kubeconfig, { folder }).ok) return [];
  return await checkKubeconfig(settings, folder).then(
    () => [],
    (error) => [{ path, ...describeError(error) }],
  );
}

async function checkReceiveFiles(receive: ReceiveSettings, folder: string): Promise<FileProblem[]> {
  const { certificate } = portOf(receive);
  const problems = await checkServerFiles(receive.tls, { certificate }, ["receive", "tls"], folder);
  return [...problems, ...await checkBearerFiles(receive, ["receive"], folder)];
}

async function checkPortFiles(
  port: Access & { readonly tls?: TlsFiles },
  path: Path,
  folder: string,
): Promise<FileProblem[]> {
  const allow = port.allow.flatMap((item) => expandRule(item).identity ?? []);
  const problems = await checkServerFiles(port.tls, { allow }, [...path, "tls"], folder);
  return [...problems, ...await checkBearerFiles(port, path, folder)];
}

async function checkBearerFiles(
  port: BearerSettings,
  path: Path,
  folder: string,
): Promise<FileProblem[]> {
  const problems: FileProblem[] = [];
  await using keyring = new Keyring({
    folder,
    onProblem: (setting, message) => {
      if (message !== undefined) problems.push({ path: [...path, ...setting], message });
    },
  });
  await keyring.configure(port);
  return problems;
}

/** Converts a file error to a message. Rethrows any other error, because it indicates a bug. */
function describeError(error: unknown): Omit<FileProblem, "path"> {
  if (error instanceof TlsFilesError) return { message: error.message, hint: error.hint };
  if (error instanceof TokenFileError || error instanceof KubeconfigError) {
    return { message: error.message };
  }
  if (error instanceof DOMException) return { message: "timed out reading the files" };
  throw error;
}
