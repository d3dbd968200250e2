/** Implements `pinnace join`. It can be repeated after an interruption at any step. */
import type { KeyObject } from "node:crypto";
import { dirname, join } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { plainCommand } from "../../base/shell.ts";
import { readSmallFile } from "../../base/small_file.ts";
import { parseHostPort } from "../../config/settings/address.ts";
import { processEnvironment } from "../../config/settings/expand.ts";
import { expandProxy } from "../../config/settings/proxy.ts";
import { fetchCa, requestCertificate, type Route } from "../../enrol/client.ts";
import { EnrolError, RefusalError } from "../../enrol/error.ts";
import { sha256 } from "../../enrol/record.ts";
import { MAX_TOKEN, parseToken, type Token } from "../../enrol/token.ts";
import { keyToPem } from "../../net/tls/pem.ts";
import { createRequest, generateKey } from "../../net/tls/sign.ts";
import { disk } from "../../store/file_system.ts";
import { readKey } from "../certs/pem_files.ts";
import { ArgumentError, linesToText, reportErrors, SetupError } from "../certs/setup_error.ts";
import { tlsFilesIn } from "../certs/tls_folder.ts";
import { exists, writeFiles } from "../certs/write_files.ts";
import { CONFIG_FILE, TLS_FOLDER } from "../init/defaults.ts";
import { checkConfig } from "../init/init.ts";
import { neighboursOf } from "../init/neighbours.ts";
import { adminNotes, edgeSiteOf, folderOf } from "../init/plan.ts";
import { edgeConfig } from "../init/templates.ts";
import { readPipe } from "../input/read_pipe.ts";
import { proxyOf } from "../../net/dial/targets.ts";
import { trustStore } from "../../net/tls/x509/verify_chain.ts";
import { certificateNames } from "../../net/tls/identity.ts";

export interface JoinFlags {
  readonly tokenFile?: string;
  readonly dir?: string;
  readonly proxy?: string;
  readonly admin?: string;
  readonly force?: boolean;
}

/** The waits before each further attempt, in milliseconds. */
const RETRY_DELAYS: readonly number[] = [500, 2000];

const PASSWORD_VARIABLE = "PROXY_PASSWORD";

export function joinReceiver(argument: string | undefined, flags: JoinFlags): Promise<number> {
  return reportErrors(async ({ out }) => {
    const token = parseToken(await tokenText(argument, flags));
    const { source, secret, address, tunnel = false } = token;
    const name = source.split("/").at(-1)!;
    const folder = folderOf(name, flags);
    const site = edgeSiteOf(name, folder, neighboursOf(folder), flags);
    checkConfig({ config: edgeConfig(site, address) });
    const route = routeOf(token, flags);
    const ca = await withRetries((signal) => fetchCa(route, token.ca, signal));

    const tls = join(folder, TLS_FOLDER);
    const [keyPath, certPath, caPath] = tlsFilesIn(tls);
    await refuseOtherIdentity(certPath, source);
    const isRepeat = exists(certPath) && !flags.force;
    // A working key stays in place until its successor has a certificate.
    const pendingPath = flags.force ? join(tls, `.${sha256(secret).slice(0, 16)}.key`) : keyPath;
    const isNewKey = !exists(pendingPath);
    const key = await savedKey(pendingPath);
    const csr = await createRequest(key);
    const request = { type: "join", source, secret, csr, isRepeat } as const;
    const { certificate, cas, namespace, acceptsEitherExport = false } = await withRetries((
      signal,
    ) => requestCertificate(route, { ca, key }, request, signal)).catch(async (error) => {
      if (error instanceof RefusalError && isNewKey) await Deno.remove(pendingPath);
      throw error;
    });

    const path = join(folder, CONFIG_FILE);
    const hasConfig = exists(path);
    const proxy = flags.proxy && withoutPassword(flags.proxy);
    const joined = { namespace, proxy, tunnel, acceptsEitherExport };
    await writeFiles([
      { path: caPath, text: cas, replace: true },
      { path: keyPath, text: keyToPem(key), secret: true, replace: true },
      { path: certPath, text: certificate, replace: true },
      ...hasConfig ? [] : [{ path, text: edgeConfig(site, address, joined) }],
    ]);
    await disk.syncFolder(tls);
    if (pendingPath !== keyPath) await Deno.remove(pendingPath);
    await out.write(linesToText([
      `Joined as ${source}.`,
      `Wrote ${tls}. Keep it writable: the edge renews its certificate there.`,
      ...hasConfig
        ? [
          `Kept ${path}. Its sink must dial ${address}, with \`tls: ${TLS_FOLDER}\`.`,
          ...tunnel
            ? ["The invitation is for a tunnel, so check that this sink has `tunnel: true`."]
            : [],
        ]
        : [
          `Wrote ${path}: an edge that pushes to ${address}.`,
          ...tunnel
            ? ["Its tunnel lets the mesh connect to every endpoint that it publishes."]
            : [],
          ...adminNotes(site, flags),
          ...proxy === flags.proxy ? [] : [`Set ${PASSWORD_VARIABLE} to the proxy's password.`],
        ],
      "",
      hasConfig ? "Start it:" : "Add your services to that file, under `services`, and start it:",
      `  ${plainCommand("--config", path)}`,
    ]));
  });
}

/** `--force` in the wrong folder must not destroy the key of a receiver or of another site. */
async function refuseOtherIdentity(certPath: string, source: string): Promise<void> {
  const [leaf] = exists(certPath) ? trustStore(await Deno.readTextFile(certPath)) : [];
  if (leaf === undefined) return;
  const { uris, dnsNames } = certificateNames(leaf);
  if (uris.includes(source)) return;
  throw new SetupError(
    `${certPath} belongs to ${uris[0] ?? dnsNames[0] ?? "another name"}, not to ${source}`,
    `choose another --dir, or move ${dirname(certPath)} away if its key is no longer needed`,
  );
}

async function tokenText(argument: string | undefined, { tokenFile }: JoinFlags): Promise<string> {
  if ((argument === undefined) === (tokenFile === undefined)) {
    const hint = "pass the token, - for standard input, or --token-file FILE";
    throw new ArgumentError("exactly one token is required", hint);
  }
  const hint = "it must hold the token from `pinnace invite`";
  if ((argument ?? tokenFile) === "-") {
    const read = readPipe("-");
    if ("bytes" in read) return new TextDecoder().decode(read.bytes);
    throw new SetupError("standard input is empty or unreadable", hint);
  }
  if (argument !== undefined) return argument;
  const read = await readSmallFile(tokenFile!, MAX_TOKEN, { pipes: true });
  if (read.ok) return read.text;
  // The path is not quoted, because it may be the token by mistake.
  throw new SetupError(
    `the file of --token-file ${read.missing ? "does not exist" : "cannot be read"}`,
    hint,
  );
}

function routeOf({ address }: Token, { proxy }: JoinFlags): Route {
  const target = parseHostPort(address)!;
  if (proxy === undefined) return target;
  const selected = expandProxy(proxy, target, processEnvironment);
  if (!selected.ok) throw new ArgumentError(selected.message, selected.hint);
  return { ...target, proxy: selected.proxy && proxyOf(selected.proxy) };
}

/** A configuration may not hold a literal password. */
function withoutPassword(proxy: string): string {
  const literal = /^(\w+:\/\/[^:@]*:)(?!\$\{).*@/;
  return proxy.replace(literal, (_, start) => `${start}\${${PASSWORD_VARIABLE}}@`);
}

/** The key is on disk before the token is spent on it, so that a lost answer loses nothing. */
async function savedKey(path: string): Promise<KeyObject> {
  if (exists(path)) {
    const key = await readKey(path, "add --force");
    if (key.asymmetricKeyDetails?.namedCurve === "prime256v1") return key;
    throw new SetupError(`${path} already exists`, "add --force to replace it");
  }
  const { key } = await generateKey();
  await writeFiles([{ path, text: keyToPem(key), secret: true }]);
  await disk.syncFolder(dirname(path));
  return key;
}

async function withRetries<T>(attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { signal } = new AbortController();
  for (const delay of RETRY_DELAYS) {
    try {
      return await attempt(signal);
    } catch (error) {
      if (!(error instanceof EnrolError) || error instanceof RefusalError) throw error;
      await systemClock.sleep(delay, signal);
    }
  }
  return await attempt(signal);
}
