/** Access control for the `listen` ports. */
import type { Denial, Grant } from "../../base/model/access.ts";
import type { ListenSettings } from "../../base/model/settings.ts";
import { systemClock } from "../../base/util/clock.ts";
import type { PushStream } from "../net/grpc/push_stream.ts";
import { StreamAuthorizer } from "../net/auth/stream_authorizer.ts";
import { Keyring } from "../net/auth/keyring.ts";
import type { ListenersOptions } from "../net/listen/listeners.ts";

type Options = Pick<ListenersOptions, "folder" | "hooks" | "ports">;

/** Authorizes each stream of a server against the rules of its port, until disposed. */
export class ListenerAccess implements AsyncDisposable {
  readonly authorizer: StreamAuthorizer;
  readonly #options: Options;
  /** Keyed by listen address. Addresses change only at startup. */
  readonly #keyrings = new Map<string, Keyring>();
  #listen: readonly ListenSettings[] = [];

  constructor(options: Options) {
    this.#options = options;
    this.authorizer = new StreamAuthorizer({
      clock: systemClock,
      decide: (stream) => this.#decide(stream),
      denied: ({ peer }, message) => options.hooks.refused?.("allow", peer.address, message),
    });
  }

  /** Applies new rules to both new and open streams. */
  configure(listen: readonly ListenSettings[]): void {
    if (JSON.stringify(listen) === JSON.stringify(this.#listen)) return;
    this.#listen = listen;
    for (const port of listen) void this.#keyringOf(port.address).configure(port);
    this.authorizer.changed();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.authorizer[Symbol.dispose]();
    await Promise.all(this.#keyrings.values().map((keyring) => keyring[Symbol.asyncDispose]()));
  }

  #keyringOf(address: string): Keyring {
    const { folder, ports } = this.#options;
    const keyring = this.#keyrings.get(address) ?? new Keyring({
      folder,
      onProblem: (setting, message) => ports.keyProblem?.(address, setting.join("."), message),
      onChange: () => this.authorizer.changed(),
    });
    this.#keyrings.set(address, keyring);
    return keyring;
  }

  async #decide({ peer, metadata }: PushStream): Promise<Grant | Denial> {
    const port = this.#listen.find(({ address }) => address === peer.listener);
    // A stream admitted under the stored settings must end when they are replaced.
    if (port === undefined) {
      return { code: "PERMISSION_DENIED", message: "this port is no longer configured" };
    }
    const credentials = { identity: peer.identity, authorization: metadata["authorization"]?.[0] };
    return await this.#keyringOf(port.address).decide(port, credentials);
  }
}
