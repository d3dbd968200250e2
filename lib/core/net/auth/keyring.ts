/** Authenticates the bearer tokens of one port: static tokens from files, and JWTs. */
import { expandFile } from "../../config/settings/expand_files.ts";
import {
  acceptsBearerTokens,
  type Access,
  type Bearer,
  type BearerSettings,
  bearerToken,
  decide,
  type Denial,
  type Grant,
} from "../../../base/model/access.ts";
import type { PeerIdentity } from "../http2/filter.ts";
import { JwtKeys } from "./jwt_keys.ts";
import { TokenIndex } from "./token_index.ts";
import { SourceTokens } from "./source_tokens.ts";

/** The path of a setting that names a file, relative to the port's settings. */
export type KeySetting = readonly ["tokens", string] | readonly ["jwt", "jwks"];

/** The callbacks must not throw. */
export interface KeyringOptions {
  /** Absolute base directory for relative paths. */
  readonly folder: string;
  /** Called when a file becomes unusable, and with undefined when it is usable again. */
  readonly onProblem: (setting: KeySetting, message: string | undefined) => void;
  /** Called when the set of accepted tokens changes. */
  readonly onChange?: () => void;
}

/** The credentials that a caller presents. */
export interface Credentials {
  /** The names in the caller's verified certificate. */
  readonly identity: PeerIdentity | undefined;
  /** The value of the `authorization` header. */
  readonly authorization: string | undefined;
}

const UNKNOWN_TOKEN: Denial = {
  code: "UNAUTHENTICATED",
  message: "unknown token; it may have been replaced or revoked",
};

/** Maps bearer tokens to identities. Disposing it stops watching the files. */
export class Keyring implements AsyncDisposable {
  readonly #options: KeyringOptions;
  #settings: BearerSettings = {};
  #tokens: SourceTokens | undefined;
  #jwts: JwtKeys | undefined;
  #reading = Promise.resolve();
  #closed = false;

  constructor(options: KeyringOptions) {
    this.#options = options;
  }

  /** The current static tokens. */
  get tokens(): TokenIndex {
    return this.#tokens?.current ?? new TokenIndex([]);
  }

  /** Switches to these files and resolves once they are read. An unusable file admits no caller. */
  configure(settings: BearerSettings): Promise<void> {
    if (!this.#closed) this.#reading = this.#reading.then(() => this.#read(settings));
    return this.#reading;
  }

  /**
   * Authenticates the header. Returns undefined if it has no bearer token or the port uses none.
   */
  async identify(authorization: string | undefined): Promise<Bearer | Denial | undefined> {
    await this.#reading;
    const token = bearerToken(authorization);
    if (token === undefined || !acceptsBearerTokens(this.#settings)) return undefined;
    const name = this.tokens.ownerOf(token);
    if (name !== undefined) return { by: "token", name };
    if (this.#jwts === undefined || token.split(".").length !== 3) return UNKNOWN_TOKEN;
    return await this.#jwts.verify(token, Date.now());
  }

  /**
   * Authorizes a caller. An invalid token is rejected even with a valid certificate, so that the
   * caller does not silently get fewer permissions.
   */
  async decide(access: Access, { identity, authorization }: Credentials): Promise<Grant | Denial> {
    const bearer = await this.identify(authorization);
    if (bearer !== undefined && "code" in bearer) return bearer;
    return decide(access, {
      bearer,
      certified: identity && [...identity.uris, ...identity.dnsNames],
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    await this.#reading;
    await Promise.all([this.#tokens?.[Symbol.asyncDispose](), this.#jwts?.[Symbol.asyncDispose]()]);
  }

  async #read(settings: BearerSettings): Promise<void> {
    const differs = (key: keyof BearerSettings) =>
      JSON.stringify(settings[key]) !== JSON.stringify(this.#settings[key]);
    if (!differs("tokens") && !differs("jwt")) return;
    if (differs("tokens")) await this.#readTokens(settings);
    if (differs("jwt")) await this.#readKeys(settings);
    this.#settings = settings;
    this.#options.onChange?.();
  }

  async #readTokens({ tokens = {} }: BearerSettings): Promise<void> {
    const { onProblem, onChange } = this.#options;
    await this.#tokens?.[Symbol.asyncDispose]();
    const paths = Object.entries(tokens).flatMap(([name, file]) => {
      const path = this.#pathOf(file, ["tokens", name]);
      return path === undefined ? [] : [[name, path] as const];
    });
    this.#tokens = await SourceTokens.open(
      new Map(paths),
      (name, message) => onProblem(["tokens", name], message),
    );
    if (onChange !== undefined) this.#tokens.onChange(onChange);
  }

  async #readKeys({ jwt }: BearerSettings): Promise<void> {
    const { onProblem, onChange = () => {} } = this.#options;
    await this.#jwts?.[Symbol.asyncDispose]();
    const jwks = jwt && this.#pathOf(jwt.jwks, ["jwt", "jwks"]);
    this.#jwts = jwks === undefined ? undefined : await JwtKeys.open(
      { ...jwt!, jwks },
      { onProblem: (message) => onProblem(["jwt", "jwks"], message), onChange },
    );
  }

  #pathOf(file: string, setting: KeySetting): string | undefined {
    const expanded = expandFile(file, this.#options);
    if (expanded.ok) return expanded.path;
    this.#options.onProblem(setting, `${expanded.message}; ${expanded.hint}`);
    return undefined;
  }
}
