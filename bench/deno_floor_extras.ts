/**
 * Work that no server can avoid in some workloads, done in the plainest way for `deno_floor.ts`.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import * as tls from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { forEachDelimited } from "../lib/base/wire/field_reader.ts";

/** Returns a function that answers a request with the endpoints that it names, out of `all`. */
export function selectByName(all: Buffer): (request: Buffer) => Buffer {
  const byName = new Map<string, Buffer>();
  forEachDelimited(all, (field, reader) => {
    if (field !== 2) return false;
    const start = reader.pos - 1;
    const name = /outbound\|.*?\.example/.exec(Buffer.from(reader.bytes()).toString())![0];
    byName.set(name, all.subarray(start, reader.pos));
    return true;
  });
  return (request) => {
    const resources: Buffer[] = [];
    forEachDelimited(request, (field, reader) => {
      if (field !== 3) return false;
      resources.push(byName.get(reader.string())!);
      return true;
    });
    return Buffer.concat(resources);
  };
}

/**
 * Listens with mutual TLS. Because the runtime's verdict does not suffice (see `verify_chain.ts`), it
 * verifies the CA's signature on each certificate, but none of the other rules.
 */
export function listenWithTls(server: grpc.Server, address: string, folder: string): Promise<void> {
  const read = (name: string) => readFileSync(`${folder}/${name}`);
  const { publicKey } = new X509Certificate(read("ca.crt"));
  const injector = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
  const listener = tls.createServer({
    ca: read("ca.crt"),
    cert: read("tls.crt"),
    key: read("tls.key"),
    requestCert: true,
    ALPNProtocols: ["h2"],
  }, (socket) => {
    const certificate = new X509Certificate(socket.getPeerCertificate().raw);
    if (!certificate.verify(publicKey)) throw new Error("the CA has not signed a certificate");
    injector.injectConnection(socket);
  });
  const [host, port] = address.split(":");
  return new Promise((resolve) => listener.listen(Number(port), host, resolve));
}
