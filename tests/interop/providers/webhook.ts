/**
 * An admission webhook that delays or denies DestinationRules, as a cluster's policy engine does.
 *
 * @module
 */
import { Authority } from "../../core/net/tls/certificates.ts";
import type { Kube } from "../lib/kube.ts";
import { pause, until } from "../lib/wait.ts";
import { manifest } from "./mesh.ts";

export const DENIAL = "the platform team must approve this rule";

const CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

const RULES = "/apis/networking.istio.io/v1/namespaces/shop/destinationrules";

/** In milliseconds. istiod pushes an entry to its proxies in a fraction of that. */
const DELAY = 2000;

interface Review {
  readonly request: { readonly uid: string; readonly object: { spec: { host: string } } };
}

export class Webhook implements AsyncDisposable {
  /** The hosts whose rules it denies. */
  readonly denied = new Set<string>();
  /** The hosts whose rules it admits slowly. */
  readonly delayed = new Set<string>();
  readonly #server: Deno.HttpServer<Deno.NetAddr>;

  private constructor(pair: Deno.TlsCertifiedKeyPem) {
    const options = { hostname: "127.0.0.1", port: 0, onListen: () => {}, ...pair };
    this.#server = Deno.serve(options, (request) => this.#review(request));
  }

  /** Resolves once the API server asks the webhook. */
  static async start(kube: Kube): Promise<Webhook> {
    const authority = await Authority.create("webhook");
    const webhook = new Webhook(await authority.issue({ names: "IP:127.0.0.1" }));
    const url = `https://127.0.0.1:${webhook.#server.addr.port}/`;
    await kube.request("POST", CONFIGURATIONS, {
      metadata: { name: "policy" },
      webhooks: [{
        name: "policy.example.org",
        clientConfig: { url, caBundle: btoa(authority.cert) },
        rules: [{
          apiGroups: ["networking.istio.io"],
          apiVersions: ["*"],
          operations: ["CREATE", "UPDATE"],
          resources: ["destinationrules"],
        }],
        sideEffects: "None",
        admissionReviewVersions: ["v1"],
      }],
    });
    webhook.denied.add("probe.example");
    const probe = manifest("DestinationRule", "probe", { host: "probe.example" });
    await until("the webhook applies", () => {
      return kube.request("POST", `${RULES}?dryRun=All`, probe)
        .then(() => false, ({ message }) => message.includes(DENIAL));
    });
    return webhook;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.shutdown();
  }

  async #review(request: Request): Promise<Response> {
    const { request: { uid, object } }: Review = await request.json();
    if (this.delayed.has(object.spec.host)) await pause(DELAY);
    const verdict = this.denied.has(object.spec.host)
      ? { allowed: false, status: { message: DENIAL } }
      : { allowed: true };
    const review = { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview" };
    return Response.json({ ...review, response: { uid, ...verdict } });
  }
}
