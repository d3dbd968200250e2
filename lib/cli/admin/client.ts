/**
 * Talks to a running Pinnace over its admin listener.
 *
 * @module
 */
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
import { defaultStore, folderOf } from "../../daemon/config/store_place.ts";
import { visible } from "../output/terminal.ts";

/** Which Pinnace is meant. */
export interface AdminOptions extends AdminTlsFlags {
  /** May be left out where `admin` is there. */
  readonly config?: string;
  readonly store?: string;
  /** `host:port` or `https://host:port`; absent: as the configuration says. */
  readonly admin?: string;
  /** Where the admin token is; absent: in the store. */
  readonly tokenFile?: string;
}

/** The running Pinnace cannot be asked, or says no. The message is for the person who asked. */
export class AdminError extends Error {
  override readonly name = "AdminError";
}

/** How long an answer may take. Milliseconds. */
const DEADLINE = 10_000;

/** How long a listing of all resources may take. Milliseconds. */
const LISTING_DEADLINE = 60_000;

/** How something is asked. */
export interface AskOptions {
  readonly method?: "GET" | "POST";
  /** Ends the waiting; that there is no answer is an error all the same. */
  readonly signal?: AbortSignal;
}

/** Asks the admin listener for JSON. Throws {@link AdminError}. */
export async function askAdmin(
  options: AdminOptions,
  path: string,
  { method = "GET", signal: ended }: AskOptions = {},
): Promise<unknown> {
  const late = AbortSignal.timeout(DEADLINE);
  const signal = ended === undefined ? late : AbortSignal.any([late, ended]);
  const target = await targetOf(options, path);
  using response = await request(target, { method, signal });
  return await said(target.address, readJson(response));
}

/** Asks the admin listener for lines, and gives each as it comes. Throws {@link AdminError}. */
export async function* askAdminForLines(
  options: AdminOptions,
  path: string,
): AsyncGenerator<string, void, void> {
  const signal = AbortSignal.timeout(LISTING_DEADLINE);
  const target = await targetOf(options, path);
  using response = await request(target, { method: "GET", signal });
  let rest = "";
  while (true) {
    const { done, value } = await said(target.address, response.body.next());
    if (done) break;
    const lines = (rest + value).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
  if (rest !== "") yield rest;
}

/** Returns a successful response, and throws the listener's error for any other. */
async function request(
  { address, route, found }: Target,
  options: HttpRequest,
): Promise<HttpResponse> {
  const response = await said(
    address,
    sendRequest(route, { ...options, ...("token" in found && found) }),
  );
  if (response.ok) return response;
  using refusal = response;
  // A proxy's error page is not JSON; its status is then the best explanation.
  const body = await readJson(refusal).catch(() => undefined) as { error?: string } | undefined;
  const error = String(body?.error ?? describeStatus(address, route, refusal));
  const remedy = error.startsWith("a client certificate")
    ? "use --cert and --key"
    : refusal.status === 401 && "missing" in found && found.missing;
  throw new AdminError(remedy ? `${visible(error)} (${remedy})` : visible(error));
}

/** What is answered; where nothing is, the error says who was asked. */
async function said<T>(address: string, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (cause) {
    throw new AdminError(`no Pinnace answers on ${address}: ${visible(explain(cause))}`, { cause });
  }
}

/** Whom to ask, and with what. */
interface Target {
  /** `host:port`. */
  readonly address: string;
  readonly route: HttpRoute;
  readonly found: Awaited<ReturnType<typeof findToken>>;
}

async function targetOf(options: AdminOptions, path: string): Promise<Target> {
  const given = options.admin === undefined ? { ...configuredAdmin(options), ...options } : options;
  const [, scheme, address = ""] = /^(?:(https?):\/\/)?(.*?)\/?$/is.exec(given.admin!)!;
  const files = (given.ca ?? given.cert ?? given.key ?? given.serverName) !== undefined;
  const secure = scheme === undefined ? files : scheme.toLowerCase() === "https";
  const url = URL.parse(`${secure ? "https" : "http"}://${address}${path}`);
  if (url === null || parseHostPort(address) === undefined) {
    throw new AdminError(`${address} is not host:port`);
  }
  if (files && !secure) {
    throw new AdminError(`--server-name, --ca, --cert and --key are for https://${address}`);
  }
  const found = await findToken(options);
  const choice = requestProxy(url);
  if (!choice.ok) throw new AdminError(`${choice.message}; ${choice.hint}`);
  const route = {
    url,
    ...(choice.proxy && { proxy: choice.proxy }),
    // `ca` may be the CA of clients only, while a public CA has signed the listener's certificate.
    ...(secure && { tls: await checkedTls(given), defaultCas: true }),
  };
  return { address, route, found };
}

async function checkedTls({ serverName, ...flags }: AdminTlsFlags): Promise<ClientTlsSettings> {
  const files = { ...flags, kind: "files" } as const;
  try {
    await readClientFiles(files, AbortSignal.timeout(DEADLINE));
    return { files, ...(serverName !== undefined && { serverName }) };
  } catch (cause) {
    if (!(cause instanceof TlsFilesError)) throw cause;
    throw new AdminError(`${cause.message}; ${cause.hint}`, { cause });
  }
}

/** With TLS, the authorities that the listener trusts are trusted to have issued its own certificate. */
function configuredAdmin({ config, store }: AdminOptions): Pick<AdminOptions, "admin" | "ca"> {
  if (config === undefined) throw new AdminError("say --admin host:port, or --config");
  const { result, findings } = readConfig(config);
  const settings = result.settings ?? storedSettings(store ?? defaultStore(resolve(config)));
  if (settings === undefined) {
    const why = describeFindings(findings).trimEnd();
    throw new AdminError(`say --admin host:port, since the configuration cannot be read:\n${why}`);
  }
  const { admin, adminAccess } = settings;
  if (admin === undefined) {
    throw new AdminError("the configuration names no admin listener; say --admin host:port");
  }
  const expansion = expand(admin);
  if (!expansion.ok) throw new AdminError(`${expansion.message}; ${expansion.hint}`);
  if (adminAccess?.tls === undefined) return { admin: expansion.text };
  const tls = expandTlsFiles(adminAccess.tls, { folder: folderOf(resolve(config)) });
  if (!tls.ok) throw new AdminError(`${tls.message}; ${tls.hint}`);
  const { ca } = tlsPaths(tls.files);
  // No certificate names the address that stands for all.
  const address = expansion.text.replace(/^(?:0\.0\.0\.0|\[::\]):/, "localhost:");
  return { admin: `https://${address}`, ...(ca !== undefined && existsSync(ca) && { ca }) };
}

/** What a Pinnace whose configuration is broken runs with: just then a person may want to pin. */
function storedSettings(store: string): Settings | undefined {
  try {
    const [newest] = storedFiles(store);
    return newest === undefined ? undefined : readSnapshotFile(newest).snapshot.settings;
  } catch {
    return undefined; // the caller says what is wrong with the configuration, and to use --admin
  }
}

/** The token, or why there is none: only the user that runs Pinnace may read it, and reads on loopback need none. */
async function findToken(
  options: AdminOptions,
): Promise<{ readonly token: string } | { readonly missing: string }> {
  const file = tokenFileOf(options);
  if (file === undefined) return { missing: "say --store or --token-file" };
  try {
    return { token: await readToken(file, { pipes: options.tokenFile !== undefined }) };
  } catch (error) {
    if (!(error instanceof TokenFileError)) throw error;
    const why = error.missing ? `${file} is not there` : error.message;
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
