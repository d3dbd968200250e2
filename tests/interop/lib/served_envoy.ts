/**
 * A Pinnace instance and an Envoy that gets its whole configuration from it.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import type { Status } from "../../../lib/app/admin/status_schema.ts";
import { Envoy, type EnvoyHost, type EnvoyOptions } from "./envoy.ts";
import { sendOne, type Target } from "./load.ts";
import { Pinnace, type PinnaceConfig } from "./pinnace.ts";

/** A subscription in Pinnace's status. */
export type Subscription = Status["peers"][number]["subscriptions"][number];

/** The xDS protocol variants. Tests must pass with both. */
export const MODES = ["sotw", "delta"] as const;

export type Mode = typeof MODES[number];

/** Pinnace and Envoy together. Disposing it stops Envoy first. */
export class ServedEnvoy implements AsyncDisposable {
  readonly pinnace: Pinnace;
  readonly envoy: Envoy;

  private constructor(pinnace: Pinnace, envoy: Envoy) {
    this.pinnace = pinnace;
    this.envoy = envoy;
  }

  /** Starts both and waits until Envoy is ready. */
  static async start(
    mode: Mode,
    config: PinnaceConfig,
    options: Partial<EnvoyOptions> = {},
  ): Promise<ServedEnvoy> {
    const pinnace = await Pinnace.start(quick(config));
    try {
      const ads = pinnace.address;
      return new ServedEnvoy(
        pinnace,
        await Envoy.start({ ads, delta: mode === "delta", ...options }),
      );
    } catch (error) {
      const output = pinnace.process.describe();
      await pinnace[Symbol.asyncDispose]();
      throw new Error(`${error instanceof Error ? error.message : error}\n${output}`, {
        cause: error,
      });
    }
  }

  /**
   * Replaces the configuration and waits until it is published. It must produce a different
   * snapshot.
   */
  async write(config: PinnaceConfig): Promise<void> {
    const before = (await this.#status()).snapshot?.id;
    await this.pinnace.write(quick(config));
    await this.pinnace.process.expect("the change is published", async () => {
      return (await this.#status()).snapshot?.id !== before;
    }, { every: 20 });
  }

  /** Waits until the upstream `who` responds to a request. */
  async answers(target: Target, who: string): Promise<void> {
    await this.envoy.process.expect(`${who} responds for ${target.host}`, async () => {
      return await sendOne(target) === who;
    });
  }

  /** Waits until Envoy has ACKed or NACKed every response and nothing is warming. */
  async settled(): Promise<void> {
    await this.pinnace.process.expect("no response is pending", async () => {
      const subscriptions = (await this.#status()).peers.flatMap((peer) => peer.subscriptions);
      return subscriptions.length > 0 && subscriptions.every(({ pending }) => !pending);
    }, { every: 20 });
    await this.envoy.process.expect("nothing is warming", async () => {
      const stats = await this.envoy.stats("warming");
      return stats.values().every((count) => count === 0);
    }, { every: 20 });
  }

  /** Waits until Envoy is connected and subscribed to every type. */
  async resubscribed(): Promise<void> {
    await this.pinnace.process.expect("Envoy has resubscribed", async () => {
      return (await this.subscriptions()).size === 4;
    }, { every: 20 });
  }

  /** Returns Envoy's subscriptions from Pinnace's status, keyed by short type name. */
  async subscriptions(): Promise<ReadonlyMap<string, Subscription>> {
    const { peers } = await this.#status();
    return new Map(
      peers.flatMap((peer) => peer.subscriptions).map((subscription) => {
        return [subscription.type.split(".").at(-1)!, subscription];
      }),
    );
  }

  async #status(): Promise<Status> {
    return await this.pinnace.status() as Status;
  }

  /** Waits until a cluster's endpoints, formatted by `show`, are exactly `wanted` in any order. */
  async endpoints(
    cluster: string,
    wanted: readonly string[],
    show: (host: EnvoyHost) => string = (host) => host.address,
  ): Promise<void> {
    await this.envoy.process.expect(`endpoints of ${cluster}: ${wanted.join(" ")}`, async () => {
      const hosts = (await this.envoy.hosts()).get(cluster);
      assertEquals(hosts?.map(show).sort(), [...wanted].sort());
      return true;
    }, { every: 20 });
  }

  /** Waits until Envoy has all the `present` clusters and none of the `absent` ones. */
  async clusters(present: readonly string[], absent: readonly string[] = []): Promise<void> {
    const what = `clusters ${present.join(" ")}, and not ${absent.join(" ")}`;
    await this.envoy.process.expect(what, async () => {
      const held = [...(await this.envoy.hosts()).keys()];
      assertEquals(present.filter((name) => !held.includes(name)), [], "missing");
      assertEquals(absent.filter((name) => held.includes(name)), [], "unexpected");
      return true;
    }, { every: 20 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.envoy[Symbol.asyncDispose]();
    await this.pinnace[Symbol.asyncDispose]();
  }
}

/** Shortens the debounce, because tests wait for each change before making the next. */
function quick(config: PinnaceConfig): PinnaceConfig {
  return { push: { quiet: "10ms", guard: 1 }, watch: { poll: "1s" }, ...config };
}

/** Returns the name of an outbound cluster. */
export function cluster(port: number, host: string, subset = ""): string {
  return `outbound|${port}|${subset}|${host}`;
}

/** Returns the target for requests to `host` through the listener on `port`. */
export function through(port: number, host: string, path = "/"): Target {
  return { url: `http://127.0.0.1:${port}${path}`, host };
}
