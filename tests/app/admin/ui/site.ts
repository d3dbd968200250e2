/** A running edge with a receiver and scripted peers, for tests of the status page. */
import {
  discoveryRequestCodec,
  discoveryResponseCodec,
} from "../../../../lib/base/wire/messages.ts";
import { openStream } from "../../daemon/peer.ts";
import { type Launcher, Running } from "../../daemon/running.ts";
import { freePorts } from "../../../interop/lib/ports.ts";
import { until } from "../../../interop/lib/wait.ts";

const ADS = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";

export const MARKUP = `<img src=x onerror="document.title='run'"></td><script>alert(1)</script>`;

export function service(name: string, endpoints: readonly unknown[], more: object = {}): string {
  const entry = { name, namespace: "shop", ports: ["443:8443/GRPC"], endpoints, ...more };
  return `  - ${JSON.stringify(entry)}`;
}

/** An ADS client, by default of ServiceEntries. It ACKs every push until `answer` says otherwise. */
export interface ScriptedPeer extends Disposable {
  /** "ack", "silence", or the message of a NACK. */
  answer: string;
}

export async function connectPeer(
  address: string,
  node: { readonly id: string; readonly userAgentName?: string },
  ...subscriptions: { readonly typeUrl: string; readonly resourceNames?: string[] }[]
): Promise<ScriptedPeer> {
  if (subscriptions.length === 0) {
    subscriptions = [{ typeUrl: "networking.istio.io/v1/ServiceEntry" }];
  }
  const stream = await openStream(address, ADS);
  const peer = { answer: "ack", [Symbol.dispose]: () => stream.end() };
  let written = Promise.resolve();
  const request = (fields: object) => {
    const bytes = discoveryRequestCodec.encode({ node, ...fields });
    written = written.then(() => stream.write({ pieces: [bytes], length: bytes.length })).catch(
      () => {},
    );
  };
  stream.onRequest((bytes) => {
    const { nonce: responseNonce, versionInfo, typeUrl } = discoveryResponseCodec.decode(bytes);
    const reply = { ...subscriptions.find((one) => one.typeUrl === typeUrl), responseNonce };
    if (peer.answer === "ack") request({ ...reply, versionInfo });
    else if (peer.answer !== "silence") {
      request({ ...reply, errorDetail: { code: 3, message: peer.answer } });
    }
  });
  for (const one of subscriptions) request(one);
  return peer;
}

/** An edge with the sink `prod-eu`, which is a receiver, and `prod-us`, which is a closed port. */
export class Site implements AsyncDisposable {
  private constructor(readonly edge: Running, readonly receiver: Running, readonly head: string) {}

  static async start(launcher: Launcher, ...services: string[]): Promise<Site> {
    const [open, closed] = freePorts(2).map((port) => `127.0.0.1:${port}`);
    const head = `instance: edge-fra
sinks:
  - { name: prod-eu, address: "${open}" }
  - { name: prod-us, address: "${closed}" }
services:`;
    const receiver = await Running.start(launcher, `receive: "${open}"\nservices: []\n`);
    const edge = await Running.start(launcher, [head, ...services, ""].join("\n"));
    return new Site(edge, receiver, head);
  }

  write(...services: string[]): Promise<void> {
    return this.edge.write([this.head, ...services, ""].join("\n"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.edge[Symbol.asyncDispose]();
    await this.receiver[Symbol.asyncDispose]();
  }
}

/** Returns the text of a page as a browser would show it, on one line. */
export function textOf(page: string): string {
  const entities = { lt: "<", gt: ">", quot: '"', "#39": "'", amp: "&" };
  return page.replace(/<\/?(?:a|b|code|kbd|time)\b[^>]*>/g, "").replace(/<[^>]*>/g, " ")
    .replace(/\s+/g, " ").replace(/&(lt|gt|quot|#39|amp);/g, (_, name) => entities[name as "lt"]);
}

/** Waits until the text of a page matches, and returns the page's HTML. */
export function shows(instance: Running, path: string, pattern: RegExp): Promise<string> {
  return until(`${path} shows ${pattern}`, async () => {
    const { text } = await instance.get(`/ui/${path}`);
    if (!pattern.test(textOf(text))) throw new Error(`it shows: ${textOf(text)}`);
    return text;
  }, { every: 30 });
}
