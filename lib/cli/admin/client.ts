/** HTTP client for the admin API of a running instance. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { readToken, TokenFileError } from "../../base/token_file.ts";
import { TOKEN_FILE } from "../../admin/token.ts";
import { parseHostPort } from "../../config/settings/address.ts";
import { requestProxy } from "../../config/settings/environment_proxy.ts";
import { expand } from "../../config/settings/expand.ts";
import { expandTlsFiles } from "../../config/settings/expand_files.ts";
import { explain } from "../../log/log.ts";
import type { ClientTlsSettings, Settings } from "../../model/settings.ts";
import { readSnapshotFile, storedFiles } from "../../store/stored_file.ts";
import { readClientFiles } from "../../net/tls/client_tls.ts";
import {
  describeStatus,
  type HttpRequest,
  type HttpResponse,
  readJson,
  sendRequest,
} from "../../net/http/client.ts";
import type { HttpRoute } from "../../net/http/route.ts";
import { TlsFilesError, tlsPaths } from "../../net/tls/tls_files.ts";
import type { AdminTlsFlags } from "./tls_flags.ts";
import { describeFindings, readConfig } from "../read_config.ts";
import { defaultStore, folderOf } from "../../daemon/config/store_path.ts";
import { escapeControls } from "../output/terminal.ts";

/** Options that locate a running instance and its credentials. */
export interface AdminOptions extends AdminTlsFlags {
  /** Optional if `admin` is set. */
  readonly config?: string;
  readonly store?: string;
  /** `host:port` or `https://host:port`. Defaults to the `admin` setting. */
  readonly admin?: string;
  /** Path of the admin token. Defaults to the token file in the store. */
  readonly tokenFile?: string;
}

/** An admin API request failed or was rejected. The message is shown to the user. */
export class AdminError extends Error {
  override readonly name = "AdminError";
}

/** Request timeout, in milliseconds. */
const REQUEST_TIMEOUT_MS = 10_000;

/** Timeout for listing all resources, in milliseconds. */
const LISTING_TIMEOUT_MS = 60_000;

export interface AdminRequestOptions {
  readonly method?: "GET" | "POST";
  /** Cancels the request, which then rejects with an {@link AdminError}. */
  readonly signal?: AbortSignal;
}

/** Sends a request to the admin API and returns the JSON response. Throws {@link AdminError}. */
export async function requestAdmin(
  options: AdminOptions,
  path: string,
  { method = "GET", signal: cancelSignal }: AdminRequestOptions = {},
): Promise<unknown> {
  const timeoutSignal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  const signal = cancelSignal === undefined
    ? timeoutSignal
    : AbortSignal.any([timeoutSignal, cancelSignal]);
  const target = await targetOf(options, path);
  using response = await request(target, { method, signal });
  return await withAdminError(target.address, readJson(response));
}

/** Streams an admin API response line by line. Throws {@link AdminError}. */
export async function* streamAdminLines(
  options: AdminOptions,
  path: string,
): AsyncGenerator<string, void, void> {
  const signal = AbortSignal.timeout(LISTING_TIMEOUT_MS);
  const target = await targetOf(options, path);
  using response = await request(target, { method: "GET", signal });
  let rest = "";
  while (true) {
    const { done, value } = await withAdminError(target.address, response.body.next());
    if (done) break;
    const lines = (rest + value).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
  if (rest !== "") yield rest;
}

/** Returns a successful response, and throws the listener's error for any other. */
async function request(
  { address, route, credential }: Target,
  options: HttpRequest,
): Promise<HttpResponse> {
  const response = await withAdminError(
    address,
    sendRequest(route, { ...options, ...("token" in credential && credential) }),
  );
  if (response.ok) return response;
  using errorResponse = response;
  // A proxy's error page is not JSON; its status is then the best explanation.
  const body = await readJson(errorResponse).catch(() => undefined) as
    | { error?: string }
    | undefined;
  const error = String(body?.error ?? describeStatus(address, route, errorResponse));
  const remedy = error.startsWith("a client certificate")
    ? "use --cert and --key"
    : errorResponse.status === 401 && "missing" in credential && credential.missing;
  throw new AdminError(remedy ? `${escapeControls(error)} (${remedy})` : escapeControls(error));
}

/** Awaits a network operation and wraps a failure in an error that names the address. */
async function withAdminError<T>(address: string, operation: Promise<T>): Promise<T> {
  try {
    return await operation;
  } catch (cause) {
    throw new AdminError(`cannot reach Pinnace at ${address}: ${escapeControls(explain(cause))}`, {
      cause,
    });
  }
}

/** The destination and credentials of a request. */
interface Target {
  /** `host:port`. */
  readonly address: string;
  readonly route: HttpRoute;
  readonly credential: Awaited<ReturnType<typeof findToken>>;
}

async function targetOf(options: AdminOptions, path: string): Promise<Target> {
  const given = options.admin === undefined ? { ...configuredAdmin(options), ...options } : options;
  const [, scheme, written = ""] = /^(?:(https?):\/\/)?(.*?)\/?$/is.exec(given.admin!)!;
  const address = written.replace(/^:(?=\d+$)/, "localhost:");
  const files = (given.ca ?? given.cert ?? given.key ?? given.serverName) !== undefined;
  const secure = scheme === undefined ? files : scheme.toLowerCase() === "https";
  const url = URL.parse(`${secure ? "https" : "http"}://${address}${path}`);
  if (url === null || parseHostPort(address) === undefined) {
    throw new AdminError(`invalid address ${JSON.stringify(address)}: expected host:port`);
  }
  if (files && !secure) {
    throw new AdminError(`--server-name, --ca, --cert and --key require https://${address}`);
  }
  const credential = await findToken(options);
  const choice = requestProxy(url);
  if (!choice.ok) throw new AdminError(`${choice.message}; ${choice.hint}`);
  const route = {
    url,
    ...(choice.proxy && { proxy: choice.proxy }),
    // `ca` may sign only client certificates, while a public CA signs the listener's.
    ...(secure && { tls: await checkedTls(given), defaultCas: true }),
  };
  return { address, route, credential };
}

async function checkedTls({ serverName, ...flags }: AdminTlsFlags): Promise<ClientTlsSettings> {
  const files = { ...flags, kind: "files" } as const;
  try {
    await readClientFiles(files, AbortSignal.timeout(REQUEST_TIMEOUT_MS));
    return { files, ...(serverName !== undefined && { serverName }) };
  } catch (cause) {
    if (!(cause instanceof TlsFilesError)) throw cause;
    throw new AdminError(`${cause.message}; ${cause.hint}`, { cause });
  }
}

/**
 * Reads the admin address from the configuration. With TLS, the listener's client CA is also
 * trusted to verify the listener's own certificate.
 */
function configuredAdmin({ config, store }: AdminOptions): Pick<AdminOptions, "admin" | "ca"> {
  if (config === undefined) throw new AdminError("--admin host:port or --config is required");
  const { result, findings } = readConfig(config);
  const settings = result.settings ?? storedSettings(store ?? defaultStore(resolve(config)));
  if (settings === undefined) {
    const why = describeFindings(findings).trimEnd();
    throw new AdminError(`cannot read the configuration; use --admin host:port:\n${why}`);
  }
  const { admin, adminAccess } = settings;
  if (admin === undefined) {
    throw new AdminError("the configuration has no admin listener; use --admin host:port");
  }
  const expansion = expand(admin);
  if (!expansion.ok) throw new AdminError(`${expansion.message}; ${expansion.hint}`);
  if (adminAccess?.tls === undefined) return { admin: expansion.text };
  const tls = expandTlsFiles(adminAccess.tls, { folder: folderOf(resolve(config)) });
  if (!tls.ok) throw new AdminError(`${tls.message}; ${tls.hint}`);
  const { ca } = tlsPaths(tls.files);
  // Certificates do not list the wildcard address, so connect to localhost.
  const address = expansion.text.replace(/^(?:0\.0\.0\.0|\[::\]):/, "localhost:");
  return { admin: `https://${address}`, ...(ca !== undefined && existsSync(ca) && { ca }) };
}

/**
 * Returns the settings of the newest stored snapshot. An instance with a broken configuration runs
 * with these, and that is when an operator is likely to need `snapshots pin`.
 */
function storedSettings(store: string): Settings | undefined {
  try {
    const [newest] = storedFiles(store);
    return newest === undefined ? undefined : readSnapshotFile(newest).snapshot.settings;
  } catch {
    return undefined; // The caller reports the configuration errors and suggests --admin.
  }
}

/**
 * Returns the admin token, or the reason that it is unavailable. A missing token is an error only
 * with `--token-file`: only the user that runs Pinnace can read the default file, and read-only
 * requests on loopback need no token.
 */
async function findToken(
  options: AdminOptions,
): Promise<{ readonly token: string } | { readonly missing: string }> {
  const file = tokenFileOf(options);
  if (file === undefined) return { missing: "use --store or --token-file" };
  try {
    return { token: await readToken(file, { pipes: options.tokenFile !== undefined }) };
  } catch (error) {
    if (!(error instanceof TokenFileError)) throw error;
    const why = error.missing ? `${file} does not exist` : error.message;
    if (options.tokenFile !== undefined) throw new AdminError(why, { cause: error });
    const hint = options.store === undefined ? "; pass the --store that Pinnace runs with" : "";
    return { missing: why + hint };
  }
}

function tokenFileOf({ tokenFile, config, store }: AdminOptions): string | undefined {
  if (tokenFile !== undefined) return resolve(tokenFile);
  if (store !== undefined) return join(resolve(store), TOKEN_FILE);
  return config === undefined ? undefined : join(defaultStore(resolve(config)), TOKEN_FILE);
}
