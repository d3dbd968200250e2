/**
 * The bearer tokens that one port knows: those in files, and JWTs.
 *
 * @module
 */
import { expandFile } from "../../config/settings/expand_files.ts";
import {
  type Access,
  type Bearer,
  type BearerSettings,
  bearerToken,
  decide,
  type Denial,
  type Grant,
  takesBearers,
} from "../../model/access.ts";
import type { PeerIdentity } from "../http2/filter.ts";
import { JwtKeys } from "./jwt_keys.ts";
import { TokenIndex } from "./token_index.ts";
import { SourceTokens } from "./source_tokens.ts";

/** The setting that names a file, below its port. */
export type KeySetting = readonly ["tokens", string] | readonly ["jwt", "jwks"];

/** What a keyring works with. No callback may throw. */
export interface KeyringOptions {
  /** Folder that relative paths start from. Absolute. */
  readonly folder: string;
  /** Told when a file becomes unusable, or (undefined) usable again. */
  readonly onProblem: (setting: KeySetting, message: string | undefined) => void;
  /** Told when other tokens count. */
  readonly onChange?: () => void;
}

/** What a caller shows. */
export interface Credentials {
  /** Of its verified certificate. */
  readonly identity: PeerIdentity | undefined;
  /** The header of this name. */
  readonly authorization: string | undefined;
}

const UNKNOWN: Denial = {
  code: "UNAUTHENTICATED",
  message: "this token is not known here; it may have been replaced or withdrawn",
};

/** Knows whom tokens prove. Disposing it ends watching. */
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

  /** The tokens in files, as they are now. */
  get tokens(): TokenIndex {
    return this.#tokens?.current ?? new TokenIndex([]);
  }

  /** Goes by these files from now on; resolves when they are read. One that cannot be used proves nobody. */
  configure(settings: BearerSettings): Promise<void> {
    if (!this.#closed) this.#reading = this.#reading.then(() => this.#read(settings));
    return this.#reading;
  }

  /** Whom the header proves; undefined where it bears no token, or this port looks at none. */
  async identify(authorization: string | undefined): Promise<Bearer | Denial | undefined> {
    await this.#reading;
    const token = bearerToken(authorization);
    if (token === undefined || !takesBearers(this.#settings)) return undefined;
    const name = this.tokens.ownerOf(token);
    if (name !== undefined) return { by: "token", name };
    if (this.#jwts === undefined || token.split(".").length !== 3) return UNKNOWN;
    return await this.#jwts.verify(token, Date.now());
  }

  /** Decides on a caller. A bad token is refused even beside a good certificate, lest its holder silently get less. */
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
    this.#jwts = jwks === undefined ? undefined : await JwtKeys.open({ ...jwt!, jwks }, {
      onProblem: (message) => onProblem(["jwt", "jwks"], message),
      onChange,
    });
  }

  #pathOf(file: string, setting: KeySetting): string | undefined {
    const expanded = expandFile(file, this.#options);
    if (expanded.ok) return expanded.path;
    this.#options.onProblem(setting, `${expanded.message}; ${expanded.hint}`);
    return undefined;
  }
}
