/**
 * Talks to a running Pinnace over its admin listener.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { TOKEN_FILE } from "../admin/token.ts";
import { parseHostPort } from "../config/address.ts";
import { expand } from "../config/expand.ts";
import { expandTlsFiles } from "../config/expand_files.ts";
import { explain } from "../log.ts";
import type { Settings } from "../model/settings.ts";
import { readSnapshotFile, storedFiles } from "../snapshot/stored_file.ts";
import {
  checkAuthorities,
  checkPair,
  readTlsFiles,
  TlsFilesError,
  tlsPaths,
} from "../transport/tls_files.ts";
import type { AdminTlsFlags } from "./admin_tls_flags.ts";
import { describeFindings, readConfig } from "./read_config.ts";
import { defaultStore, folderOf } from "./store_place.ts";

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
  using target = await targetOf(options);
  const { address, response, refusal } = await request(target, path, { method, signal });
  const body = await said(address, response.json()) as { error?: string } | undefined;
  if (!response.ok) throw refusal(body);
  return body;
}

/** Asks the admin listener for lines, and gives each as it comes. Throws {@link AdminError}. */
export async function* askAdminForLines(
  options: AdminOptions,
  path: string,
): AsyncGenerator<string, void, void> {
  const signal = AbortSignal.timeout(LISTING_DEADLINE);
  using target = await targetOf(options);
  const { address, response, refusal } = await request(target, path, { method: "GET", signal });
  if (!response.ok) throw refusal(await said(address, response.json()) as { error?: string });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  while (true) {
    const { done, value } = await said(address, reader.read());
    if (done) break;
    const lines = (rest + value).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
  if (rest !== "") yield rest;
}

interface Answered {
  readonly address: string;
  readonly response: Response;
  /** The error of an answer that says no. */
  readonly refusal: (body: { readonly error?: string } | undefined) => AdminError;
}

async function request(
  { address, client, found }: Target,
  path: string,
  { method, signal }: { readonly method: string; readonly signal: AbortSignal },
): Promise<Answered> {
  const headers = "token" in found ? { authorization: `Bearer ${found.token}` } : {};
  const url = `${client === undefined ? "http" : "https"}://${address}${path}`;
  const response = await said(
    address,
    fetch(url, { method, headers, signal, redirect: "error", ...(client && { client }) }),
  );
  const refusal = (body: { readonly error?: string } | undefined) => {
    const why = response.status === 401 && "missing" in found ? ` (${found.missing})` : "";
    return new AdminError((body?.error ?? `${address} answers ${response.status}`) + why);
  };
  return { address, response, refusal };
}

/** What is answered; where nothing is, the error says who was asked. */
async function said<T>(address: string, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (cause) {
    throw new AdminError(`no Pinnace answers on ${address}: ${explain(cause)}`, { cause });
  }
}

/** Whom to ask, and with what. */
interface Target extends Disposable {
  /** `host:port`. */
  readonly address: string;
  /** Undefined: plaintext. */
  readonly client: Deno.HttpClient | undefined;
  readonly found: Awaited<ReturnType<typeof readToken>>;
}

async function targetOf(options: AdminOptions): Promise<Target> {
  const given = options.admin === undefined ? { ...configuredAdmin(options), ...options } : options;
  const [, scheme, address = ""] = /^(?:(https?):\/\/)?(.*?)\/?$/is.exec(given.admin!)!;
  if (parseHostPort(address) === undefined) throw new AdminError(`${address} is not host:port`);
  const files = (given.ca ?? given.cert ?? given.key) !== undefined;
  const secure = scheme === undefined ? files : scheme.toLowerCase() === "https";
  if (files && !secure) throw new AdminError(`--ca, --cert and --key are for https://${address}`);
  const found = await readToken(options);
  const client = secure ? await secureClient(given) : undefined;
  return { address, client, found, [Symbol.dispose]: () => client?.close() };
}

async function secureClient(flags: AdminTlsFlags): Promise<Deno.HttpClient> {
  const files = { ...flags, kind: "files" } as const;
  try {
    const material = await readTlsFiles(files);
    checkPair(material, files);
    checkAuthorities(material, files);
    const { ca, ...pair } = material;
    return Deno.createHttpClient({ caCerts: ca === undefined ? [] : [ca], ...pair });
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
async function readToken(
  options: AdminOptions,
): Promise<{ readonly token: string } | { readonly missing: string }> {
  const file = tokenFileOf(options);
  if (file === undefined) return { missing: "say --store or --token-file" };
  try {
    const token = (await Deno.readTextFile(file)).trim();
    // The runtime would quote a value that no header can carry.
    if (/[^\x21-\x7e]/.test(token)) throw new Error("it must hold one token and nothing else");
    return { token };
  } catch (error) {
    const why = error instanceof Deno.errors.NotFound
      ? "is not there"
      : `cannot be read: ${error instanceof Error ? error.message : error}`;
    if (options.tokenFile !== undefined) throw new AdminError(`${file} ${why}`, { cause: error });
    return { missing: `${file} ${why}` };
  }
}

function tokenFileOf({ tokenFile, config, store }: AdminOptions): string | undefined {
  if (tokenFile !== undefined) return resolve(tokenFile);
  if (store !== undefined) return join(resolve(store), TOKEN_FILE);
  return config === undefined ? undefined : join(defaultStore(resolve(config)), TOKEN_FILE);
}
