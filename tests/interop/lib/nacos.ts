/**
 * Runs a standalone Nacos server. It is a third party's build, and some of its ports listen on
 * every interface, so the caller must be in a network namespace of its own (`own_network.ts`).
 *
 * @module
 */
import { join } from "node:path";
import { binary } from "./binaries.ts";
import { Process } from "./process.ts";

export interface NacosOptions {
  /** Serves MCP and xDS from Nacos's own Istio module on {@link Nacos.istioPort}. */
  readonly istio?: boolean;
  /** Requires a login. The user is `nacos`, and tokens expire after `tokenSeconds`. */
  readonly auth?: { readonly password: string; readonly tokenSeconds: number };
}

/** A start takes 20 s on an idle machine and minutes on a busy one. Milliseconds. */
const START_DEADLINE = 400_000;

const JVM_FLAGS = [
  ...["-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"],
  ...["lang", "lang.reflect", "util"].map((name) =>
    `--add-opens=java.base/java.${name}=ALL-UNNAMED`
  ),
];

/** A server on the default ports. Disposing it kills it and deletes its data. */
export class Nacos implements AsyncDisposable {
  /** The HTTP address, as an `include` entry takes it. */
  readonly address = "127.0.0.1:8848";
  readonly grpcAddress = "127.0.0.1:9848";
  readonly istioPort = 18848;
  readonly #home: string;
  readonly #options: NacosOptions;
  #process: Process | undefined;

  private constructor(home: string, options: NacosOptions) {
    this.#home = home;
    this.#options = options;
  }

  /** Resolves when the server accepts clients. Throws if this process can reach a network. */
  static async start(options: NacosOptions = {}): Promise<Nacos> {
    const link = Deno.networkInterfaces().find(({ name }) => name !== "lo");
    if (link !== undefined) {
      throw new Error(`Nacos needs a network namespace with only lo, but found ${link.name}`);
    }
    const nacos = new Nacos(await Deno.makeTempDir({ prefix: "pinnace-nacos-" }), options);
    try {
      await nacos.#configure();
      await nacos.#launch();
      const { password } = options.auth ?? {};
      if (password !== undefined) await nacos.http("POST", "v3/auth/user/admin", { password });
      await nacos.#awaitLogin();
      return nacos;
    } catch (error) {
      await nacos[Symbol.asyncDispose]();
      throw error;
    }
  }

  get pid(): number {
    return this.#process!.pid;
  }

  /** Sends a signal and waits for the server to exit. */
  async kill(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    this.#process?.signal(signal);
    await this.#process?.end(START_DEADLINE);
    this.#process = undefined;
  }

  /** Kills any running server and starts another. It keeps its users, but no ephemeral instance. */
  async restart(): Promise<void> {
    await this.kill();
    await this.#launch();
    await this.#awaitLogin();
  }

  async #awaitLogin(): Promise<void> {
    await this.#process!.expect("a login", async () => (await this.token(), true));
  }

  async #launch(): Promise<void> {
    const properties = {
      "nacos.standalone": true,
      "nacos.home": this.#home,
      "user.home": this.#home,
      "nacos.server.ip": "127.0.0.1",
      "spring.config.additional-location": `file:${this.#home}/conf/`,
    };
    const defines = Object.entries(properties).map(([key, value]) => `-D${key}=${value}`);
    this.#process = Process.start({
      name: "nacos",
      command: binary("nacos"),
      args: [...JVM_FLAGS, ...defines, "interop.Server"],
      cwd: this.#home,
    });
    await this.#process.expectObject("its start", ({ event }) => event === "ready", {
      deadline: START_DEADLINE,
    });
  }

  /** Logs in and returns a new token, or "" if the server needs none. */
  async token(): Promise<string> {
    const { password } = this.#options.auth ?? {};
    if (password === undefined) return "";
    const answer = await this.http("POST", "v3/auth/user/login", { username: "nacos", password });
    return JSON.parse(answer).accessToken;
  }

  /** Sends a form to a path below `/nacos/`, and returns the body. Throws on an error status. */
  async http(method: string, path: string, form: Record<string, string>): Promise<string> {
    const url = `http://${this.address}/nacos/${path}`;
    const response = await fetch(url, { method, body: new URLSearchParams(form) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: HTTP ${response.status}: ${text}`);
    return text;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await Deno.remove(this.#home, { recursive: true });
  }

  async #configure(): Promise<void> {
    const { istio = false, auth } = this.#options;
    const secret = () => crypto.getRandomValues(new Uint8Array(48)).toBase64();
    const settings = {
      "nacos.server.main.port": 8848,
      "nacos.server.contextPath": "/nacos",
      "nacos.inetutils.ip-address": "127.0.0.1",
      "nacos.core.member.lookup.type": "file",
      "nacos.k8s.sync.enabled": false,
      "server.error.include-message": "ALWAYS",
      "management.elastic.metrics.export.enabled": false,
      "management.influx.metrics.export.enabled": false,
      // A busy machine needs longer than the default to create the embedded database.
      "db.pool.config.connectionTimeout": START_DEADLINE,
      "nacos.core.auth.system.type": "nacos",
      "nacos.core.auth.enabled": auth !== undefined,
      "nacos.core.auth.admin.enabled": auth !== undefined,
      "nacos.core.auth.server.identity.key": "interop",
      "nacos.core.auth.server.identity.value": secret(),
      "nacos.core.auth.plugin.nacos.token.secret.key": secret(),
      "nacos.core.auth.plugin.nacos.token.expire.seconds": auth?.tokenSeconds ?? 18_000,
      "nacos.extension.naming.istio.enabled": istio,
      "nacos.istio.mcp.server.enabled": istio,
    };
    await Deno.mkdir(join(this.#home, "conf"));
    await Deno.writeTextFile(
      join(this.#home, "conf", "application.properties"),
      Object.entries(settings).map(([key, value]) => `${key}=${value}\n`).join(""),
    );
  }
}
