/** The admin listener and its protection: TLS, tokens and `allow` rules. */
import type { AdminRules } from "../admin/authorization.ts";
import { adminApp, AdminListenError, type AdminOptions, type AdminServer } from "../admin/http.ts";
import { expandTlsFiles } from "../../core/config/settings/expand_files.ts";
import { DEFAULT_BOUNDS } from "../../base/model/bounds.ts";
import type { AdminAccess, TlsFiles } from "../../base/model/settings.ts";
import { type Caller, HttpPort } from "../../core/net/listen/http_port.ts";
import { ListenError } from "../../core/net/listen/listener.ts";
import { TlsFilesError } from "../../core/net/tls/tls_files.ts";
import { TlsServer } from "../../core/net/tls/tls_server.ts";
import { Keyring } from "../../core/net/auth/keyring.ts";
import type { ListenersOptions, ListenerStatus } from "../../core/net/listen/listeners.ts";

export interface AdminListenerOptions extends Pick<ListenersOptions, "folder" | "hooks" | "ports"> {
  /** Returns the current `limits.adminConnections`. If absent, the default applies. */
  readonly connections?: () => number;
}

const NO_RULES: AdminAccess = { allow: [] };

/** Serves the admin API on one port. Disposing it closes the port. */
export class AdminListener implements AsyncDisposable {
  readonly #configured: string;
  readonly #options: AdminListenerOptions;
  readonly #keyring: Keyring;
  readonly #callers = new WeakMap<Request, Caller>();
  #access = NO_RULES;
  #tls: TlsServer | undefined;
  #server: AdminServer | undefined;

  /** `configured` is the address as written in the configuration. */
  constructor(configured: string, options: AdminListenerOptions) {
    this.#configured = configured;
    this.#options = options;
    this.#keyring = new Keyring({
      folder: options.folder,
      onProblem: (key, message) => options.ports.keyProblem?.(configured, key.join("."), message),
    });
  }

  /** The port, or undefined until it is open. */
  get port(): ListenerStatus | undefined {
    const tls = this.#tls && { tls: this.#tls.status() };
    return this.#server &&
      { configured: this.#configured, address: this.#server.address, alive: true, ...tls };
  }

  /** Opens the port. Call it once. A failure disposes the listener and throws AdminListenError. */
  async open(admin: AdminOptions, access = NO_RULES): Promise<void> {
    this.allow(access);
    const options = { ...admin, rules: this.#rules() };
    try {
      this.#tls = access.tls && await this.#openTls(access.tls);
      this.#server = await this.#listen(options);
    } catch (cause) {
      await this[Symbol.asyncDispose]();
      if (cause instanceof ListenError) throw new AdminListenError(cause.message, { cause });
      if (!(cause instanceof TlsFilesError)) throw cause;
      const reason = `${cause.message}; ${cause.hint}`;
      throw new AdminListenError(`cannot listen on ${this.#configured} with TLS: ${reason}`, {
        cause,
      });
    }
  }

  /** Sets the access rules, which apply from the next request. */
  allow(access = NO_RULES): void {
    this.#access = access;
    void this.#keyring.configure(access);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
    await this.#tls?.[Symbol.asyncDispose]();
    await this.#keyring[Symbol.asyncDispose]();
  }

  #rules(): AdminRules {
    return {
      decide: async (request, authorization) => {
        if (this.#access.allow.length === 0) return undefined;
        return await this.#keyring.decide(this.#access, {
          identity: this.#callers.get(request)?.identity,
          authorization,
        });
      },
      refused: (request, message) => {
        const { address } = this.#callers.get(request)!;
        this.#options.hooks.refused?.("allow", address, `admin: ${message}`);
      },
    };
  }

  async #openTls(tls: TlsFiles): Promise<TlsServer> {
    const { folder, ports } = this.#options;
    const expanded = expandTlsFiles(tls, { folder });
    if (!expanded.ok) throw new TlsFilesError(expanded.message, expanded.hint);
    return await TlsServer.open({
      files: expanded.files,
      // Health probes and callers with the store's token need no certificate.
      certificate: "request",
      protocol: "http/1.1",
      onProblem: (problem) => ports.tlsProblem(this.#configured, problem),
      onRotated: (certificate) => ports.rotated(this.#configured, certificate),
    });
  }

  async #listen(options: AdminOptions): Promise<AdminServer> {
    const { hooks, connections = () => DEFAULT_BOUNDS.adminConnections } = this.#options;
    const app = adminApp(options);
    const answer = (request: Request, caller: Caller) => {
      this.#callers.set(request, caller);
      return app.fetch(request);
    };
    return await HttpPort.open(options, { secure: this.#tls?.secure, answer, hooks, connections });
  }
}
