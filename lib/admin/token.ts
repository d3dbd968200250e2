/**
 * The token that actions, and everything off loopback, need. It is in the store, readable to the user
 * that runs Pinnace; whoever can read the store may do what Pinnace does.
 *
 * @module
 */
import { timingSafeEqual } from "node:crypto";
import { dirname, join } from "node:path";
import { errorMessage } from "../base/error_message.ts";
import { readSmallFile } from "../base/small_file.ts";
import { bearerToken } from "../model/access.ts";
import { disk } from "../store/file_system.ts";
import { StoreFolder } from "../store/store_folder.ts";
import type { WatchedStore } from "../store/store_watch.ts";

/** Name of the file in the store. */
export const TOKEN_FILE = "admin.token";

/** The token, or why there is none. A reason is said to whoever would need the token. */
export type AdminToken =
  | { readonly kind: "token"; readonly text: string }
  | { readonly kind: "none"; readonly reason: string };

/** Bytes of randomness in a token that is made here. */
const STRENGTH = 32;

/** A token shorter than this is taken for a file that was cut off. Characters. */
const SHORTEST = 32;

/** More than any token. Bytes. */
const LONGEST = 4096;

/** The admin token of this folder, made if there is none yet. What stands in the way is the reason why there is none. */
export async function loadToken(folder: string): Promise<AdminToken> {
  const path = join(folder, TOKEN_FILE);
  try {
    const text = await readToken(path) ?? await makeToken(path);
    return { kind: "token", text };
  } catch (error) {
    const why = errorMessage(error);
    return { kind: "none", reason: `${path} can be neither read nor made: ${why}` };
  }
}

/** Sees to it that the file of a token stays: whoever removed the store has not revoked the token. */
export class TokenKeeper implements WatchedStore {
  readonly #path: string;
  #token: string | undefined;

  /** `folder` is the store's. */
  constructor(folder: string) {
    this.#path = join(folder, TOKEN_FILE);
  }

  /** Whether the file is there, if ever it was. */
  async check(): Promise<boolean> {
    const found = await readToken(this.#path);
    this.#token ??= found;
    return found !== undefined || this.#token === undefined;
  }

  /** Writes the token that was there, if it is gone. */
  async reopen(): Promise<void> {
    if (this.#token === undefined || await readToken(this.#path) !== undefined) return;
    await writeToken(this.#path, this.#token);
  }
}

async function readToken(path: string): Promise<string | undefined> {
  const read = await readSmallFile(path, LONGEST);
  if (!read.ok && !read.missing) throw new Error(`${TOKEN_FILE} ${read.reason}`);
  const token = read.ok ? read.text.trim() : "";
  return token.length < SHORTEST ? undefined : token;
}

async function makeToken(path: string): Promise<string> {
  const token = crypto.getRandomValues(new Uint8Array(STRENGTH)).toHex();
  await writeToken(path, token);
  return token;
}

/** Writes the token atomically. The file has mode 0600 from the moment it is created. */
async function writeToken(path: string, token: string): Promise<void> {
  const folder = new StoreFolder(dirname(path), { files: disk, what: TOKEN_FILE });
  const temporary = `${TOKEN_FILE}.new`;
  await folder.removeQuietly(temporary);
  await folder.write(TOKEN_FILE, [encoder.encode(`${token}\n`)], { temporary });
}

/** Whether an `Authorization` header bears this token. Takes equally long for every wrong one. */
export function bears(header: string | undefined, token: string): boolean {
  const given = encoder.encode(bearerToken(header) ?? "");
  const wanted = encoder.encode(token);
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}

const encoder = new TextEncoder();
