/**
 * Reads the system's trusted CAs from its bundle file. The runtime's API for them needs an extra
 * permission and returns them only as they were at startup. macOS and Windows keep their CAs in a
 * store that only the runtime can read.
 */
import { readSmallFile, type SmallFile } from "../../../base/util/small_file.ts";
import { TlsFilesError } from "./tls_files.ts";

/** Bundle paths of Debian and Alpine, Fedora, openSUSE, RHEL, and BSD. */
const BUNDLES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/** Maximum size of a bundle, in bytes. */
const MAX_FILE_SIZE = 8 * 1024 * 1024;

/** Whether the CAs are in the Keychain or the Windows certificate store instead of a bundle. */
function hasCaStore(os: string): boolean {
  return os === "darwin" || os === "windows";
}

/**
 * Adds the CA store of macOS or Windows to the runtime's roots, unless the environment selects
 * other CAs. The runtime reads the variable once, so call this before the first handshake.
 */
export function trustCaStore(os: string = Deno.build.os): void {
  if (!hasCaStore(os) || Deno.env.get("SSL_CERT_FILE") || Deno.env.get("DENO_TLS_CA_STORE")) return;
  Deno.env.set("DENO_TLS_CA_STORE", "system,mozilla");
}

/**
 * Returns the CAs in `SSL_CERT_FILE`, or else in the system bundle, as PEM. Returns undefined if no
 * bundle is found, in which case the runtime's roots apply. Rejects with a {@link TlsFilesError} if
 * `SSL_CERT_FILE` is unreadable.
 */
export async function readSystemCas(
  environment: (name: string) => string | undefined = Deno.env.get,
  os: string = Deno.build.os,
): Promise<string | undefined> {
  const named = environment("SSL_CERT_FILE");
  if (!named && hasCaStore(os)) return undefined;
  for (const path of named ? [named] : BUNDLES) {
    const read = await readBundle(path);
    if (read.ok) return read.text;
    if (named) {
      const hint = "unset it, or set it to a PEM file of CA certificates";
      throw new TlsFilesError(`SSL_CERT_FILE: ${path} ${read.reason}`, hint);
    }
  }
  return undefined;
}

/** Returns the extra CAs in `DENO_CERT`, as PEM. Rejects with a {@link TlsFilesError}. */
export async function readExtraCas(): Promise<string | undefined> {
  const path = Deno.env.get("DENO_CERT");
  if (!path) return undefined;
  const read = await readSmallFile(path, MAX_FILE_SIZE);
  if (read.ok) return read.text;
  throw new TlsFilesError(`DENO_CERT: ${path} ${read.reason}`, "unset it, or set it to a PEM file");
}

interface CachedBundle {
  /** Identifies the file's version. The content is assumed unchanged while this is equal. */
  readonly version: string;
  readonly read: SmallFile;
}

/** Caches the last bundle, which is large, rarely changes and is needed for every dial attempt. */
let cached: CachedBundle | undefined;

/** A file modified within this many milliseconds may change again without a new mtime. */
const MTIME_RESOLUTION = 2000;

async function readBundle(path: string): Promise<SmallFile> {
  const before = await fileVersion(path);
  if (before !== undefined && before === cached?.version) return cached.read;
  const read = await readSmallFile(path, MAX_FILE_SIZE);
  if (read.ok) cached = before === undefined ? undefined : { version: before, read };
  return read;
}

/** Returns a key that changes when the file does, or undefined if there is no reliable one. */
async function fileVersion(path: string): Promise<string | undefined> {
  try {
    const { ino, size, mtime } = await Deno.stat(path);
    if (mtime === null || Date.now() - mtime.getTime() < MTIME_RESOLUTION) return undefined;
    return JSON.stringify([path, ino, size, mtime.getTime()]);
  } catch {
    return undefined; // reading the file will report the error
  }
}
