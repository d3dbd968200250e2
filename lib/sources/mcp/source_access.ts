/**
 * Who may open streams at the port of `receive`.
 *
 * @module
 */
import type { ReceiverObserver } from "./receiver_observer.ts";
import type { ListenersOptions } from "../../net/listen/listeners.ts";
import { expandAddress } from "../../config/settings/expand_address.ts";
import type { Denial, Grant } from "../../model/access.ts";
import { formatHostPort } from "../../base/host_port.ts";
import { isLoopback } from "../../base/loopback.ts";
import type { ReceiveSettings, SourceRule } from "../../model/settings.ts";
import { systemClock } from "../../base/clock.ts";
import type { PushStream } from "../../net/grpc/push_stream.ts";
import { nameSource, type NamingOptions } from "./source_name.ts";
import type { TokenIndex } from "../../net/auth/token_index.ts";
import { StreamAuthorizer } from "../../net/auth/stream_authorizer.ts";
import { Keyring } from "../../net/auth/keyring.ts";

export interface SourceAccessOptions extends Pick<ListenersOptions, "folder" | "ports"> {
  readonly observer: ReceiverObserver;
  /** Called when a source's token file becomes unusable, and with undefined when it recovers. */
  readonly tokenProblem: (source: string, problem: string | undefined) => void;
}

/** How sources are named now, and a warden that goes by it. Disposing it ends watching. */
export class SourceAccess implements NamingOptions, AsyncDisposable {
  readonly warden: StreamAuthorizer;
  readonly unproven: boolean;
  readonly #keyring: Keyring;
  #receive: ReceiveSettings;
  #onChange = () => {};

  /** No token counts before {@link SourceAccess.configure}. */
  constructor(
    receive: ReceiveSettings,
    { folder, ports, observer, tokenProblem }: SourceAccessOptions,
  ) {
    this.#receive = receive;
    this.unproven = isPlain(receive) || receive.insecure;
    this.#keyring = new Keyring({
      folder,
      onProblem: ([key, name], message) => {
        if (key === "tokens") tokenProblem(name, message);
        else ports.keyProblem?.(receive.address, `${key}.${name}`, message);
      },
      onChange: () => this.#changed(),
    });
    this.warden = new StreamAuthorizer({
      clock: systemClock,
      decide: (stream) => this.#decide(stream),
      denied: ({ peer }, why) => observer.denied(formatHostPort(peer.address, peer.port), why),
    });
  }

  get from(): readonly SourceRule[] {
    return this.#receive.from;
  }

  readonly tokens = (): TokenIndex => this.#keyring.tokens;

  /** Calls back whenever tokens or rules have changed. Set once; must not throw. */
  onChange(changed: () => void): void {
    this.#onChange = changed;
  }

  /** These rules hold from now on; resolves when their files are read. */
  configure(receive: ReceiveSettings): Promise<void> {
    const same = JSON.stringify(receive.from) === JSON.stringify(this.from);
    this.#receive = receive;
    if (!same) this.#changed();
    return this.#keyring.configure(receive);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.warden[Symbol.dispose]();
    await this.#keyring[Symbol.asyncDispose]();
  }

  #changed(): void {
    this.#onChange();
    this.warden.changed();
  }

  async #decide({ peer, metadata }: PushStream): Promise<Grant | Denial> {
    const bearer = await this.#keyring.identify(metadata["authorization"]?.[0]);
    const grant = bearer === undefined || "code" in bearer ? {} : { bearer };
    const naming = nameSource({ peer: { ...peer, grant }, metadata }, this);
    if (naming.kind === "named" && (naming.by === "uri" || naming.by === "dns")) return {};
    if (bearer !== undefined && "code" in bearer && this.#receive.jwt !== undefined) return bearer;
    if (peer.grant?.bearer !== undefined && bearer === undefined) {
      return { code: "UNAUTHENTICATED", message: "tokens no longer count here" };
    }
    return naming.kind === "denied" ? naming : grant;
  }
}

/** Whether sources come in plaintext from this machine only, so that nothing is given away by believing them. */
function isPlain({ address, tls }: ReceiveSettings): boolean {
  const at = expandAddress(address);
  return tls === undefined && at.ok && isLoopback(at.host);
}
