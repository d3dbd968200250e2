/**
 * A common interface to grpc-go and Envoy as clients of a TLS port. Each has two backends, `a` and
 * `b`.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { type Pair, TempFolder } from "../../core/net/tls/certificates.ts";
import { ENVOY, Envoy } from "./envoy.ts";
import { bootstrapFor } from "./envoy_bootstrap.ts";
import { Fleet } from "./fleet.ts";
import { GrpcClient } from "./grpc_client.ts";
import { orders, Servers, TARGET } from "./grpc_world.ts";
import { Load, sendOne } from "./load.ts";
import type { ServiceConfig } from "./pinnace.ts";
import { freePorts } from "./ports.ts";
import { through } from "./served_envoy.ts";

/** A client's trusted CA and credentials. Certificates and keys are PEM. */
export interface ClientCredentials extends Partial<Pair> {
  readonly ca: string;
  readonly jwt?: string;
}

export interface SecureClient extends AsyncDisposable {
  /** Waits until the client fails to get its configuration, and returns its error message. */
  refused(): Promise<string>;
  /** Waits until calls reach the backend. The first use starts 100 calls per second. */
  reaches(backend: "a" | "b"): Promise<void>;
  /** Stops the calls and returns all failures. */
  failures(): Promise<readonly string[]>;
}

/** The backends and a client factory for one implementation. */
export interface Clients extends AsyncDisposable {
  /** Returns the service with this backend as its only endpoint. */
  service(backend: "a" | "b"): ServiceConfig;
  /** Starts a client of the control plane at `address`. */
  dial(address: string, credentials: ClientCredentials): Promise<SecureClient>;
}

/** The client implementations, with the peer binaries that each needs. */
export const SECURE_CLIENTS = [
  { name: "grpc-go", peers: ["grpc-go", "grpc-backend"], open: grpcClients },
  { name: "envoy", peers: [ENVOY], open: envoyClients },
] as const;

async function grpcClients(): Promise<Clients> {
  const servers = await Servers.start();
  return {
    service: (backend) => orders([servers.at(backend)]),
    dial: dialGrpc,
    [Symbol.asyncDispose]: () => servers[Symbol.asyncDispose](),
  };
}

async function dialGrpc(server: string, credentials: ClientCredentials): Promise<SecureClient> {
  const held = new AsyncDisposableStack();
  const folder = await held.use(await TempFolder.create()).writeTls(credentials);
  const own = credentials.cert && { cert: folder.at("tls.crt"), key: folder.at("tls.key") };
  const client = held.use(
    await GrpcClient.start("grpc-go", {
      server,
      tls: { ca: folder.at("ca.crt"), ...own },
      ...(credentials.jwt && { jwtFile: await folder.write("jwt", credentials.jwt) }),
      env: { GRPC_EXPERIMENTAL_XDS_BOOTSTRAP_CALL_CREDS: "true" },
    }),
  );
  const failed: string[] = [];
  let started: Promise<void> | undefined;
  return {
    async refused() {
      const { answers, failures } = await client.call(TARGET, 1);
      assertEquals(answers, {});
      return failures.join();
    },
    async reaches(backend) {
      await (started ??= client.start(TARGET));
      failed.push(...await client.settlesOn([backend]));
    },
    failures: async () => [...failed, ...(await client.stop()).failures],
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
}

function envoyClients(): Promise<Clients> {
  const fleet = new Fleet(["a", "b"]);
  const [port] = freePorts(1) as [number];
  return Promise.resolve({
    service: (backend) => ({
      name: "echo",
      ports: [`${port}:${fleet.port}/HTTP`],
      endpoints: [fleet.address(backend)],
    }),
    dial: (address, credentials) => dialEnvoy(address, credentials, port),
    [Symbol.asyncDispose]: () => fleet[Symbol.asyncDispose](),
  });
}

async function dialEnvoy(
  ads: string,
  credentials: ClientCredentials,
  port: number,
): Promise<SecureClient> {
  const envoy = await Envoy.run(
    bootstrapFor({
      ads,
      delta: false,
      tls: contextOf(credentials),
      ...(credentials.jwt && { token: credentials.jwt }),
    }),
  );
  const target = through(port, "echo");
  let load: Load | undefined;
  return {
    async refused() {
      await envoy.process.expect(
        "the xDS stream fails",
        async () => await envoy.stat("cluster_manager.cds.update_failure") > 0,
      );
      assertEquals(await envoy.stat("cluster_manager.cds.update_success"), 0);
      const counted = [...await envoy.stats("ssl.fail_verify")].filter(([, count]) => count > 0);
      return [...counted, ...envoy.process.text.filter((line) => line.includes("stream to"))]
        .join();
    },
    async reaches(backend) {
      await envoy.process.expect(
        `${backend} responds`,
        async () => await sendOne(target) === backend,
      );
      const before = (load ??= new Load(target)).answered;
      await envoy.process.expect("more calls succeed", () => load!.answered >= before + 10);
    },
    failures: async () => [...(await load!.stop()).failures.keys()],
    async [Symbol.asyncDispose]() {
      await load?.stop();
      await envoy[Symbol.asyncDispose]();
    },
  };
}

function contextOf({ ca, cert, key }: ClientCredentials) {
  const own = { certificate_chain: { inline_string: cert }, private_key: { inline_string: key } };
  return {
    alpn_protocols: ["h2"],
    tls_certificates: cert === undefined ? [] : [own],
    validation_context: {
      trusted_ca: { inline_string: ca },
      match_typed_subject_alt_names: [{ san_type: "IP_ADDRESS", matcher: { exact: "127.0.0.1" } }],
    },
  };
}
