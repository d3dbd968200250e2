/** Logs in to Nacos over HTTP, and renews the access token before it expires. */
import type { Clock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { isMapping } from "../../../base/util/is_mapping.ts";
import { readSmallFile } from "../../../base/util/small_file.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { type HttpRequest, readText, sendRequest } from "../../../core/net/http/client.ts";
import { within } from "../../../core/plugin/diagnosis/network.ts";
import { type ConnectionOptions, TIMEOUT } from "./connection.ts";
import type { Body } from "./payload.ts";
import type { Credentials, NacosTarget } from "./targets.ts";
import { parseJson } from "../../../base/util/bounded_json.ts";

/** Nacos 2.x has only the second path, and 3.2 only the first. */
const LOGIN_PATHS = ["v3/auth/user/login", "v1/auth/login"];
/** Nacos answers a wrong password with 403 or 500, depending on its version. */
const REJECTED = [401, 403, 500];
/** The console of 3.x answers an unknown path with 500 and this text. */
const UNKNOWN_PATH = /No static resource/;

/** The pause after a failed renewal, and between logins after a 403. Milliseconds. */
const RETRY_INTERVAL = 10_000;
/** Applies if the server states no lifetime. Seconds. */
const DEFAULT_TTL = 600;
const MAX_FILE_BYTES = 4096;
const MAX_RESPONSE = 4 * 1024 * 1024;

/** A login failed. Neither text contains a secret or quotes the server. */
export class LoginError extends Error {
  override readonly name = "LoginError";

  /** `step` is the step of `pinnace check` that has failed. */
  constructor(readonly step: string, readonly detail: string, readonly remedy: string) {
    super(`${detail}; ${remedy}`);
  }
}

interface Token {
  readonly value: string;
  readonly expiresAt: number;
  renewAt: number;
}

/** The login at one server. Concurrent callers share one attempt. */
export class Login {
  readonly #target: NacosTarget;
  readonly #options: ConnectionOptions;
  readonly #clock: Clock;
  #paths = LOGIN_PATHS;
  #token: Token | undefined;
  #attempt: Promise<string> | undefined;
  #replacedAt = -Infinity;

  constructor(target: NacosTarget, options: ConnectionOptions) {
    this.#target = target;
    this.#options = options;
    this.#clock = options.clock;
  }

  /** Returns undefined if the entry has no credentials. Rejects with a {@link LoginError}. */
  async token(): Promise<string | undefined> {
    const token = this.#token;
    if (this.#target.credentials === undefined) return undefined;
    if (token !== undefined && this.#clock.now() < token.renewAt) return token.value;
    try {
      return await this.#renew();
    } catch (error) {
      if (token === undefined || this.#clock.now() >= token.expiresAt) throw error;
      token.renewAt = Math.min(token.expiresAt, this.#clock.now() + RETRY_INTERVAL);
      return token.value;
    }
  }

  /**
   * Returns a token to try instead of one that got a 403, if there is one. A missing permission
   * gives the same error on every request, so these logins are spaced out.
   */
  async replace(refused: string): Promise<string | undefined> {
    if (this.#attempt !== undefined) return await this.#attempt;
    if (this.#token!.value !== refused) return this.#token!.value;
    if (this.#clock.now() < this.#replacedAt + RETRY_INTERVAL) return undefined;
    this.#replacedAt = this.#clock.now();
    return await this.#renew();
  }

  #renew(): Promise<string> {
    return this.#attempt ??= this.#logIn().finally(() => this.#attempt = undefined);
  }

  async #logIn(): Promise<string> {
    const { name, credentials } = this.#target;
    const form = await readCredentials(credentials!);
    const statuses: number[] = [];
    for (const path of this.#paths) {
      const start = this.#clock.now();
      const { status, body } = await this.#post(path, form);
      statuses.push(status);
      const { accessToken: value, tokenTtl } = body ?? {};
      if (typeof value !== "string" || value === "") continue;
      const ttl = 1000 * (typeof tokenTtl === "number" && tokenTtl > 0 ? tokenTtl : DEFAULT_TTL);
      this.#token = { value, expiresAt: start + ttl, renewAt: start + ttl / 2 };
      this.#paths = [path];
      return value;
    }
    const rejection = statuses.find((status) => REJECTED.includes(status));
    if (rejection !== undefined) {
      const detail = `Nacos at ${name} rejected the user name or password (HTTP ${rejection})`;
      const hint = "correct the user, or `passwordFile`; remove both if authentication is off";
      throw new LoginError("authorization", detail, hint);
    }
    throw new LoginError(
      "login",
      `${this.#target.http.url} gave no token at its login paths (HTTP ${statuses.join(" and ")})`,
      "check that this is the server's port and not the console's, and check `contextPath`",
    );
  }

  #post(path: string, form: Readonly<Record<string, string>>): Promise<HttpAnswer> {
    return callHttp(this.#target, path, { method: "POST", form }, this.#options).catch((error) => {
      const { name, server: { port } } = this.#target;
      throw new LoginError(
        "login",
        `cannot log in at the HTTP port ${name}: ${errorMessage(error)}`,
        `check that port ${port} is reachable, and whether it needs http:// or https://`,
      );
    });
  }
}

export interface HttpAnswer {
  /** 404 for any answer which says that the path is unknown. */
  readonly status: number;
  /** Absent unless the answer is a success with a JSON object. */
  readonly body: Body | undefined;
}

/** Calls a path below the server's context path. */
export function callHttp(
  { http }: NacosTarget,
  path: string,
  request: Omit<HttpRequest, "signal">,
  { clock, signal: closed, timeout = TIMEOUT }: ConnectionOptions,
): Promise<HttpAnswer> {
  const call = async (signal: AbortSignal): Promise<HttpAnswer> => {
    const route = { ...http, url: new URL(path, http.url) };
    using response = await sendRequest(route, { ...request, signal });
    const text = await readText(response, MAX_RESPONSE);
    if (response.ok) return { status: response.status, body: parseObject(text) };
    return { status: UNKNOWN_PATH.test(text) ? 404 : response.status, body: undefined };
  };
  return within(timeout, clock, (signal) => untilAborted(call(signal), closed));
}

function parseObject(text: string): Body | undefined {
  try {
    const value = parseJson(text);
    return isMapping(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Reads the files anew, so that a rotated password applies. Rejects with a {@link LoginError}. */
export async function readCredentials(
  { user, passwordFile }: Credentials,
): Promise<{ readonly username: string; readonly password: string }> {
  const username = "name" in user ? user.name : await readLine(user.file, "username");
  return { username, password: await readLine(passwordFile, "password") };
}

/** Reads one credential. Rejects with a {@link LoginError}. */
export async function readLine(file: string, what: "username" | "password"): Promise<string> {
  const read = await readSmallFile(file, MAX_FILE_BYTES);
  const fail = (reason: string, remedy?: string) =>
    new LoginError(
      "files",
      `the ${what} file ${file} ${reason}`,
      remedy ?? `make \`${what}File\` a UTF-8 file with only the ${what}, on one line`,
    );
  if (!read.ok) throw fail(read.reason, read.remedy);
  const line = read.text.trim();
  if (line === "") throw fail("is empty");
  if (/[\r\n]/.test(line)) throw fail("has more than one line");
  if (/\p{Cc}/u.test(line)) throw fail("contains control characters");
  return line;
}
