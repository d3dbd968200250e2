/**
 * A Pinnace process with access rules on every port, and the credentials to test it with.
 *
 * @module
 */
import * as grpc from "@grpc/grpc-js";
import { rawMethod, writeMetadata } from "../../../lib/core/net/grpc/grpc_bytes.ts";
import { filteredCredentials } from "../../../lib/core/net/dial/credentials.ts";
import { Pinnace, type PinnaceConfig } from "../../interop/lib/pinnace.ts";
import { freePorts } from "../../interop/lib/ports.ts";
import { Issuer, jwks, TRUST } from "../../core/net/tls/issuer.ts";
import { mutual } from "../../core/net/tls/tls_bench.ts";

/** A marker contained in every secret of these tests. */
export const CANARY = "c4n4ry";

/** Returns the token with this name. */
export const tokenOf = (name: string): string => `${CANARY}-${name}`;

/** The trusted JWT issuer. */
export const issuer = new Issuer();

const TOKEN_NAMES = ["all", "shop", "rules", "unlisted"];

const BEARERS = {
  tokens: Object.fromEntries(TOKEN_NAMES.map((name) => [name, `${name}.token`])),
  jwt: { ...TRUST, jwks: "jwks" },
};

/** The initial `allow` rules. */
export const ALLOW: readonly object[] = [
  { token: "all" },
  { token: "shop", namespaces: ["shop"] },
  { token: "rules", kinds: ["DestinationRule"] },
  { jwt: "team:*", namespaces: ["shop"] },
];

const service = (namespace: string, name: string) => ({
  ...{ name, namespace, ports: ["80/HTTP"] },
  endpoints: ["10.0.0.1"],
});

/** The responses and final status of one gRPC call. */
export class CallResult {
  text = "";
  answers = 0;
  status: grpc.StatusObject | undefined;
}

/** Overrides for the default configuration. */
export interface Rules {
  readonly allow?: readonly object[];
  readonly from?: readonly object[];
  readonly more?: Partial<PinnaceConfig>;
}

/** The process and its clients. Disposing it ends all calls and the process. */
export class SecuredDaemon implements AsyncDisposable {
  readonly pinnace: Pinnace;
  readonly receive: number;
  /** The admin URL, as `https://host:port`. */
  readonly admin: string;
  /** Every call made so far. */
  readonly asked: CallResult[] = [];
  readonly #client: grpc.Client;

  private constructor(pinnace: Pinnace) {
    const [receive, admin] = freePorts(2);
    this.pinnace = pinnace;
    this.receive = receive!;
    this.admin = `https://localhost:${admin}`;
    this.#client = new grpc.Client(
      pinnace.address,
      filteredCredentials({ now: () => performance.now() }),
    );
  }

  /** Writes the files without starting the process. */
  static async prepare(): Promise<SecuredDaemon> {
    const daemon = new SecuredDaemon(
      await Pinnace.prepare({ services: [] }, { env: { SECRET: CANARY } }),
    );
    const files = {
      "tls.crt": mutual.cert,
      "tls.key": mutual.key,
      "ca.crt": mutual.ca,
      jwks: jwks(issuer),
    };
    for (const [name, text] of Object.entries(files)) await daemon.file(name, text);
    for (const name of TOKEN_NAMES) await daemon.file(`${name}.token`, tokenOf(name));
    await daemon.write();
    return daemon;
  }

  /** Starts the process and waits until it has read its files. */
  async run(): Promise<void> {
    await this.pinnace.run({ ready: false });
    await this.logged(/status and metrics/);
  }

  /** Atomically replaces a file next to the configuration and returns its path. */
  async file(name: string, text: string): Promise<string> {
    const path = `${this.pinnace.folder}/${name}`;
    await Deno.writeTextFile(`${path}.new`, text);
    await Deno.rename(`${path}.new`, path);
    return path;
  }

  /** Replaces the configuration. */
  write({ allow = ALLOW, from = [{ source: "jwt:edge-*" }], more }: Rules = {}): Promise<void> {
    const vaults = Array.from({ length: 20 }, (_, i) => service("bank", `vault${i}`));
    return this.pinnace.write({
      services: [service("shop", "orders"), ...vaults],
      peers: [{ match: { id: "greedy" }, namespaces: ["shop", "bank"] }],
      listen: [{ address: this.pinnace.address, ...BEARERS, allow }],
      receive: { address: `127.0.0.1:${this.receive}`, ...BEARERS, from, warmup: "0s" },
      admin: {
        ...{ address: `127.0.0.1:${new URL(this.admin).port}`, tls: ".", ...BEARERS },
        allow: [...allow, { identity: "edge.example", act: true }],
      },
      ...more,
    });
  }

  /** Sends one request to a gRPC method. Streaming calls stay open. */
  call(path: string, request: Uint8Array, token?: string): CallResult {
    const { requestSerialize, responseDeserialize } = rawMethod(path, true);
    const metadata = writeMetadata(token === undefined ? {} : { authorization: `Bearer ${token}` });
    const call = this.#client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadata,
    );
    const asked = new CallResult();
    call.on("data", (bytes: Uint8Array) => {
      asked.answers++;
      asked.text += new TextDecoder().decode(bytes);
    }).on("error", () => {}).on("status", (status) => asked.status = status);
    call.write(request);
    if (/\/(Fetch|Check)/.test(path)) call.end();
    this.asked.push(asked);
    return asked;
  }

  /** Sends a request to the admin API with a token or a client certificate. */
  async http(
    path: string,
    who?: string | { readonly cert: string; readonly key: string },
    { method = "GET", headers = {} } = {},
  ): Promise<{ readonly status: number; readonly text: string }> {
    using client = Deno.createHttpClient({
      caCerts: [mutual.ca],
      ...(typeof who === "object" && who),
    });
    const bearer = typeof who === "string" && { authorization: `Bearer ${who}` };
    const response = await fetch(this.admin + path, {
      client,
      method,
      headers: { ...headers, ...bearer },
    });
    return { status: response.status, text: await response.text() };
  }

  /** Waits for a matching log line. */
  async logged(pattern: RegExp): Promise<void> {
    const { process } = this.pinnace;
    await process.expect(
      `a log line matches ${pattern}`,
      () => process.objects.some((line) => pattern.test(JSON.stringify(line))),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pinnace[Symbol.asyncDispose]();
    this.#client.close();
  }
}
