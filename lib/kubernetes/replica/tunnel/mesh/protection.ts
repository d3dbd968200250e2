/**
 * With `receive.tunnel.mesh`, a replica opens tunnel ports only while ztunnel captures its pod and
 * an AuthorizationPolicy (the "baseline") restricts who may call the pod. This checks both
 * conditions. If the API server fails, the last result stands.
 */
import { errorMessage } from "../../../../base/util/error_message.ts";
import { OBJECT } from "../../../api/reply_shapes.ts";
import type { ApiObject } from "../../../api/resources.ts";
import type { TunnelContext } from "../context.ts";
import { appliesTo, type Policy } from "./policy.ts";
import { PolicyStore } from "./policy_store.ts";

/** istio-cni sets it: https://istio.io/latest/docs/reference/config/annotations/#AmbientRedirection */
const REDIRECTION = "ambient.istio.io/redirection";

/** With it, istio-cni redirects only outbound connections, so plaintext clients meet no policy. */
const BYPASS = "ambient.istio.io/bypass-inbound-capture";

/** https://pkg.go.dev/strconv#ParseBool */
const TRUE = /^(?:1|t|T|true|True|TRUE)$/;

/** https://istio.io/latest/docs/ambient/architecture/traffic-redirection/ */
const HBONE_PORT = 15008;

/** Milliseconds. */
const CONNECT_TIMEOUT = 2000;

export type ProtectionState =
  | { readonly is: "protected"; readonly identity: string; readonly baseline: Policy }
  | { readonly is: "unprotected"; readonly reason: string; readonly remedy: string }
  | { readonly is: "unknown"; readonly reason: string };

export class Protection {
  readonly policies: PolicyStore = new PolicyStore();
  readonly #podName: string;
  readonly #trustDomain: string;
  #pod: ApiObject | undefined;
  /** It stays set, because the redirection outlasts a restart of ztunnel. */
  #hasSeenZtunnel = false;
  /** It stays set, because removing the annotation does not change a running pod's redirection. */
  #isBypassed = false;
  #readError: string | undefined;

  constructor(podName: string, trustDomain = "cluster.local") {
    this.#podName = podName;
    this.#trustDomain = trustDomain;
  }

  get state(): ProtectionState {
    if (this.#pod === undefined || !this.policies.isListed) return this.#unread();
    const { namespace, labels = {}, annotations = {} } = this.#pod.metadata;
    if (annotations[REDIRECTION] !== "enabled") {
      return unprotected(
        `istio-cni has not captured the pod ${this.#podName}`,
        "install Istio's ambient mode on its node, or remove `tunnel.mesh`",
      );
    }
    if (this.#isBypassed) {
      return unprotected(
        `the annotation ${BYPASS} lets connections to the pod ${this.#podName} skip ztunnel`,
        "remove it from the chart's `podAnnotations` and replace the pod; edges do not need it",
      );
    }
    // After a node restarts, a pod can have the annotation without being captured.
    if (!this.#hasSeenZtunnel) {
      return unprotected(
        `ztunnel does not listen in the pod ${this.#podName}`,
        "check ztunnel and istio-cni on its node, and delete the pod",
      );
    }
    const account = String(this.#pod.spec?.serviceAccountName);
    const baseline = this.policies.get(account);
    if (baseline === undefined || !appliesTo(baseline, labels)) {
      return unprotected(
        `the AuthorizationPolicy ${namespace}/${account} is missing, or does not restrict the pod`,
        "restore it with `helm upgrade`",
      );
    }
    const identity = `spiffe://${this.#trustDomain}/ns/${namespace}/sa/${account}`;
    return { is: "protected", identity, baseline };
  }

  /** The policies that admit their callers to every port of the pod. */
  get widePolicies(): Policy[] {
    const labels = this.#pod?.metadata.labels ?? {};
    return this.policies.all().filter((one) => one.allowsAnyPort && appliesTo(one, labels));
  }

  async readPod({ cluster: { resources, signal }, leases }: TunnelContext): Promise<void> {
    const path = `/api/v1/namespaces/${leases.namespace}/pods/${encodeURIComponent(this.#podName)}`;
    this.#hasSeenZtunnel ||= await isZtunnelListening();
    this.#pod = await this.#noting(
      resources.client.call<ApiObject>({ path, shape: OBJECT }, signal),
    );
    this.#isBypassed ||= TRUE.test(this.#pod.metadata.annotations?.[BYPASS] ?? "");
  }

  followPolicies(context: TunnelContext): Promise<void> {
    return this.#noting(this.policies.follow(context));
  }

  async #noting<T>(read: Promise<T>): Promise<T> {
    try {
      return await read;
    } catch (error) {
      this.#readError = errorMessage(error);
      throw error;
    }
  }

  #unread(): ProtectionState {
    if (this.#readError === undefined) {
      return { is: "unknown", reason: "the replica has not read its pod and its policies yet" };
    }
    return unprotected(
      `the replica cannot read its pod or its policies (${this.#readError})`,
      "install Istio's CRDs, and run it with the chart's Role and its pod's name as `instance`",
    );
  }
}

function unprotected(reason: string, remedy: string): ProtectionState {
  return { is: "unprotected", reason, remedy };
}

async function isZtunnelListening(): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(CONNECT_TIMEOUT);
    (await Deno.connect({ hostname: "127.0.0.1", port: HBONE_PORT, signal })).close();
    return true;
  } catch {
    return false;
  }
}
