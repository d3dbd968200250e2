/**
 * Runs Dubbo providers and consumers, with an `xds://` registry or behind a sidecar. Dubbo
 * expects a token at the Kubernetes path, so each process gets its own mount namespace. Requires
 * Linux and root.
 *
 * @module
 */
import { binary } from "./binaries.ts";
import { type JsonLine, Process } from "./process.ts";

/** The peers with Dubbo 3.2.8 and 3.3.8. */
export const DUBBO_PEERS = ["dubbo", "dubbo-3.3"] as const;

export type DubboPeer = typeof DUBBO_PEERS[number];

/** The results of a series of calls. */
export interface DubboTally extends JsonLine {
  /** Successful calls by provider name. */
  readonly answered: Readonly<Record<string, number>>;
  /** Failed calls by error. */
  readonly failed: Readonly<Record<string, number>>;
}

/** The port on which consumers request provider metadata. */
export const METADATA_PORT = 20885;

/** Milliseconds. A start takes 2 to 10 s, and far longer beside the test on a Kubernetes node. */
const START_TIMEOUT = 120_000;

/** With only loopback, `NetUtils` warns on every call, which would hide all other output. */
const LOG_LEVELS = [
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
  "-Dorg.slf4j.simpleLogger.log.org.apache.dubbo.common.utils.NetUtils=error",
];

/** Returns the registry URL for a Pinnace address. */
export function registryOf(address: string): string {
  return `xds://${address}?secure=plaintext`;
}

export interface ProviderSpec {
  readonly peer: DubboPeer;
  /** The name that the provider responds with. */
  readonly name: string;
  readonly application: string;
  /** The listen address. It must not start with `127.`, which Dubbo treats as a wildcard. */
  readonly host: string;
  readonly port: number;
  /** Defaults to `tri`. */
  readonly protocol?: "tri" | "dubbo";
  /** The metadata service port. Defaults to `port`. */
  readonly metadata?: number;
  /** If absent, no registry is used. */
  readonly registry?: string;
  /** Further arguments of the program. */
  readonly words?: { readonly weight?: string; readonly tag?: string };
}

/** Starts a provider and waits until it accepts calls. */
export async function startProvider(spec: ProviderSpec): Promise<Dubbo> {
  const { peer, name, application, host, port, protocol = "tri", metadata, registry } = spec;
  return await Dubbo.start(
    `Dubbo provider ${name}`,
    "interop.Provider",
    {
      ...{ name, application, host, port: String(port), protocol },
      ...spec.words,
      ...(metadata === undefined ? {} : { metadata: String(metadata) }),
      ...(registry === undefined ? {} : { registry }),
    },
    { peer, env: { DUBBO_IP_TO_BIND: host } },
  ); // also applies to the metadata service
}

export interface ConsumerSpec {
  readonly peer: DubboPeer;
  /** The name of the provider application. */
  readonly providedBy: string;
  /** If absent, the consumer calls through a sidecar. */
  readonly registry?: string;
  /**
   * The providers' metadata port, or `endpoint` to use the service port. Defaults to
   * {@link METADATA_PORT}.
   */
  readonly metadata?: number | "endpoint";
  readonly env?: Readonly<Record<string, string>>;
  /** Additional /etc/hosts entries, from name to address. */
  readonly hosts?: Readonly<Record<string, string>>;
}

/** Starts a consumer and waits until it is up, even if it has no provider. */
export async function startConsumer(
  { providedBy, registry, metadata = METADATA_PORT, ...launchOptions }: ConsumerSpec,
): Promise<DubboConsumer> {
  const asked = metadata === "endpoint" ? {} : { metadata: String(metadata) };
  const words: Record<string, string> = registry === undefined
    ? { providedBy, mesh: "true" }
    : { providedBy, registry, ...asked };
  return new DubboConsumer(
    await Dubbo.start("Dubbo consumer", "interop.Consumer", words, launchOptions),
  );
}

/** The environment of a process. */
interface LaunchOptions {
  readonly peer: DubboPeer;
  readonly env?: Readonly<Record<string, string>>;
  readonly hosts?: Readonly<Record<string, string>>;
}

/** A running Dubbo process. */
export class Dubbo implements AsyncDisposable {
  readonly process: Process;
  readonly #folder: string;

  private constructor(process: Process, folder: string) {
    this.process = process;
    this.#folder = folder;
  }

  /** Starts a process and waits until it is up. Rejects on timeout. */
  static async start(
    name: string,
    program: string,
    words: Readonly<Record<string, string>>,
    launchOptions: LaunchOptions,
  ): Promise<Dubbo> {
    const dubbo = Dubbo.launch(name, program, words, launchOptions);
    try {
      await dubbo.process.expectObject("the process is up", ({ event }) => event === "up", {
        deadline: START_TIMEOUT,
      });
      return dubbo;
    } catch (error) {
      await dubbo[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Starts a process without waiting for it. */
  static launch(
    name: string,
    program: string,
    words: Readonly<Record<string, string>>,
    { peer, env = {}, hosts = {} }: LaunchOptions,
  ): Dubbo {
    const folder = Deno.makeTempDirSync({ prefix: "pinnace-dubbo-" });
    const known = Object.entries(hosts).map(([host, address]) => `${address} ${host}\n`).join("");
    Deno.writeTextFileSync(`${folder}/hosts`, Deno.readTextFileSync("/etc/hosts") + known);
    const process = Process.start({
      name,
      command: "unshare",
      args: [
        ...["--mount", "sh", "-ec", MOUNT, "sh", `${folder}/hosts`, binary(peer)],
        ...[`-Duser.home=${folder}`, ...LOG_LEVELS, program],
        ...Object.entries(words).map(([key, value]) => `${key}=${value}`),
      ],
      env,
    });
    return new Dubbo(process, folder);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A graceful shutdown takes too long for a test.
    this.process.signal("SIGKILL");
    await this.process[Symbol.asyncDispose]();
    await Deno.remove(this.#folder, { recursive: true });
  }
}

/** Creates the files that Dubbo expects, then executes the program. */
const MOUNT = `
run=$(readlink -f /var/run)
mount -t tmpfs tmpfs "$run"
mkdir -p "$run/secrets/kubernetes.io/serviceaccount" "$run/secrets/tokens"
echo none > "$run/secrets/kubernetes.io/serviceaccount/token"
echo none > "$run/secrets/tokens/istio-token"
mount --bind "$1" /etc/hosts
shift
exec "$@"`;

/** A consumer that makes calls on command. */
export class DubboConsumer implements AsyncDisposable {
  readonly #dubbo: Dubbo;

  constructor(dubbo: Dubbo) {
    this.#dubbo = dubbo;
  }

  get process(): Process {
    return this.#dubbo.process;
  }

  /** Makes `count` sequential calls. */
  async call(count: number): Promise<DubboTally> {
    return await this.#tally(`call ${count}`);
  }

  /** Starts calling continuously, `pause` milliseconds apart. */
  async start(pause: number): Promise<void> {
    await this.process.say(`start ${pause}`);
  }

  /** Stops the calls begun by {@link start}. */
  async stop(): Promise<DubboTally> {
    return await this.#tally("stop");
  }

  /** Calls until exactly these providers respond. Calls may fail in the meantime. */
  async reaches(...providers: readonly string[]): Promise<void> {
    const wanted = [...providers].sort().join();
    await this.process.expect(`the responding providers are exactly [${wanted}]`, async () => {
      const { answered, failed } = await this.call(30);
      const all = Object.keys(failed).length === 0 || providers.length === 0;
      return all && Object.keys(answered).sort().join() === wanted;
    }, { every: 200 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#dubbo[Symbol.asyncDispose]();
  }

  async #tally(order: string): Promise<DubboTally> {
    const from = this.process.objects.length;
    await this.process.say(order);
    return await this.process.expectObject<DubboTally>(
      `the result of ${order}`,
      ({ event }) => event === "tally",
      { from },
    );
  }
}
