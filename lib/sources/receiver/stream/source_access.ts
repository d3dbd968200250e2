/**
 * The tokens and rules of `receive` can change while its port is open. This file keeps the current
 * tokens and rules, watches the token files, and authenticates and authorizes the streams on that
 * port.
 */
import type { ReceiverObserver } from "./receiver_observer.ts";
import type { ListenersOptions } from "../../../core/net/listen/listeners.ts";
import { expandAddress } from "../../../core/config/settings/expand_address.ts";
import type { Denial, Grant } from "../../../base/model/access.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { isLoopback } from "../../../base/util/loopback.ts";
import type { ReceiveSettings, SourceRule } from "../../../base/model/settings.ts";
import { systemClock } from "../../../base/util/clock.ts";
import type { PushStream } from "../../../core/net/grpc/push_stream.ts";
import { nameSource, type NamingOptions } from "./source_name.ts";
import type { TokenIndex } from "../../../core/net/auth/token_index.ts";
import { StreamAuthorizer } from "../../../core/net/auth/stream_authorizer.ts";
import { Keyring } from "../../../core/net/auth/keyring.ts";

export interface SourceAccessOptions extends Pick<ListenersOptions, "folder" | "ports"> {
  readonly observer: ReceiverObserver;
  /** Called when a source's token file becomes unusable, and with undefined when it recovers. */
  readonly tokenProblem: (source: string, problem: string | undefined) => void;
}

/** Holds the current naming rules and their authorizer. Disposing it stops watching files. */
export class SourceAccess implements NamingOptions, AsyncDisposable {
  readonly authorizer: StreamAuthorizer;
  readonly allowUnauthenticated: boolean;
  readonly #keyring: Keyring;
  #receive: ReceiveSettings;
  #onChange = () => {};

  /** No token is accepted until {@link SourceAccess.configure} is called. */
  constructor(
    receive: ReceiveSettings,
    { folder, ports, observer, tokenProblem }: SourceAccessOptions,
  ) {
    this.#receive = receive;
    this.allowUnauthenticated = isLoopbackPlaintext(receive) || receive.insecure;
    this.#keyring = new Keyring({
      folder,
      onProblem: ([key, name], message) => {
        if (key === "tokens") tokenProblem(name, message);
        else ports.keyProblem?.(receive.address, `${key}.${name}`, message);
      },
      onChange: () => this.#changed(),
    });
    this.authorizer = new StreamAuthorizer({
      clock: systemClock,
      decide: (stream) => this.#decide(stream),
      denied: ({ peer }, reason) =>
        observer.denied(formatHostPort(peer.address, peer.port), reason),
    });
  }

  get from(): readonly SourceRule[] {
    return this.#receive.from;
  }

  readonly tokens = (): TokenIndex => this.#keyring.tokens;

  /** Sets the single callback for changes of tokens or rules. It must not throw. */
  onChange(changed: () => void): void {
    this.#onChange = changed;
  }

  /** Applies new rules. Resolves when their files have been read. */
  configure(receive: ReceiveSettings): Promise<void> {
    const same = JSON.stringify(receive.from) === JSON.stringify(this.from);
    this.#receive = receive;
    if (!same) this.#changed();
    return this.#keyring.configure(receive);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.authorizer[Symbol.dispose]();
    await this.#keyring[Symbol.asyncDispose]();
  }

  #changed(): void {
    this.#onChange();
    this.authorizer.changed();
  }

  async #decide({ peer, metadata }: PushStream): Promise<Grant | Denial> {
    const bearer = await this.#keyring.identify(metadata["authorization"]?.[0]);
    const grant = bearer === undefined || "code" in bearer ? {} : { bearer };
    const naming = nameSource({ peer: { ...peer, grant }, metadata }, this);
    if (naming.kind === "named" && (naming.by === "uri" || naming.by === "dns")) return {};
    if (bearer !== undefined && "code" in bearer && this.#receive.jwt !== undefined) return bearer;
    if (peer.grant?.bearer !== undefined && bearer === undefined) {
      return { code: "UNAUTHENTICATED", message: "this receiver has stopped accepting tokens" };
    }
    return naming.kind === "denied" ? naming : grant;
  }
}

/** Whether the port is plaintext and bound to loopback, so that sources can safely be trusted. */
function isLoopbackPlaintext({ address, tls }: ReceiveSettings): boolean {
  const at = expandAddress(address);
  return tls === undefined && at.ok && isLoopback(at.host);
}
