/**
 * The admin token, which authorizes actions and non-loopback requests. It is kept in the store and
 * is readable only by the user that runs Pinnace, so read access to the store grants full admin
 * access.
 */
import { timingSafeEqual } from "node:crypto";
import { dirname, join } from "node:path";
import { errorMessage } from "../../base/util/error_message.ts";
import { readSmallFile } from "../../base/util/small_file.ts";
import { bearerToken } from "../../base/model/access.ts";
import { disk } from "../../core/store/file_system.ts";
import { StoreFolder } from "../../core/store/store_folder.ts";
import type { WatchedStore } from "../../core/store/store_watch.ts";

/** Name of the file in the store. */
export const TOKEN_FILE = "admin.token";

/** The token, or the reason that it is unavailable. Callers that need the token see the reason. */
export type AdminToken =
  | { readonly kind: "token"; readonly text: string }
  | { readonly kind: "none"; readonly reason: string };

/** Random bytes in a generated token. */
const TOKEN_BYTES = 32;

/** A token with fewer characters is treated as a truncated file. */
const MIN_TOKEN_LENGTH = 32;

/** Maximum size of the token file, in bytes. */
const MAX_FILE_SIZE = 4096;

/** Reads or creates the admin token in `folder`. On failure, returns the reason. */
export async function loadToken(folder: string): Promise<AdminToken> {
  const path = join(folder, TOKEN_FILE);
  try {
    const text = await readToken(path) ?? await createToken(path);
    return { kind: "token", text };
  } catch (error) {
    const why = errorMessage(error);
    return { kind: "none", reason: `cannot read or create ${path}: ${why}` };
  }
}

/** Restores the token file if it disappears. Deleting the store does not revoke the token. */
export class TokenKeeper implements WatchedStore {
  readonly #path: string;
  #token: string | undefined;

  /** `folder` is the store directory. */
  constructor(folder: string) {
    this.#path = join(folder, TOKEN_FILE);
  }

  /** Returns false if a token file that was seen earlier is missing. */
  async check(): Promise<boolean> {
    const found = await readToken(this.#path);
    this.#token ??= found;
    return found !== undefined || this.#token === undefined;
  }

  /** Rewrites the known token if its file is missing. */
  async reopen(): Promise<void> {
    if (this.#token === undefined || await readToken(this.#path) !== undefined) return;
    await writeToken(this.#path, this.#token);
  }
}

async function readToken(path: string): Promise<string | undefined> {
  const read = await readSmallFile(path, MAX_FILE_SIZE);
  if (!read.ok && !read.missing) throw new Error(`${TOKEN_FILE} ${read.reason}`);
  const token = read.ok ? read.text.trim() : "";
  return token.length < MIN_TOKEN_LENGTH ? undefined : token;
}

async function createToken(path: string): Promise<string> {
  const token = crypto.getRandomValues(new Uint8Array(TOKEN_BYTES)).toHex();
  await writeToken(path, token);
  return token;
}

/** Writes the token atomically. The file has mode 0600 from the moment it is created. */
async function writeToken(path: string, token: string): Promise<void> {
  const folder = new StoreFolder(dirname(path), { files: disk, description: TOKEN_FILE });
  const temporary = `${TOKEN_FILE}.new`;
  await folder.removeQuietly(temporary);
  await folder.write(TOKEN_FILE, [encoder.encode(`${token}\n`)], { temporary });
}

/** Checks in constant time whether an `Authorization` header contains `token`. */
export function hasBearerToken(header: string | undefined, token: string): boolean {
  const actual = encoder.encode(bearerToken(header) ?? "");
  const expected = encoder.encode(token);
  return actual.length === expected.length && timingSafeEqual(actual, expected);
}

const encoder = new TextEncoder();
