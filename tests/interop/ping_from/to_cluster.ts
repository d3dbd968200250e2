/**
 * The cases of a service that moves into the cluster. Its machine is the blue backend, and the
 * green one stands for the pod of its Kubernetes Service.
 *
 * @module
 */
import { BACKEND_PORT } from "./backend.ts";
import { both, type Case, type Cases } from "./cases.ts";
import { port, type Subject } from "./subject.ts";

interface Move {
  readonly share: number;
  readonly protocol?: "TCP";
  /** The name of the Service's port. */
  readonly name?: string;
  readonly hasPods?: boolean;
}

function createService(s: Subject, { protocol, name = "http", hasPods = true }: Move): void {
  const metadata = { name: s.name, namespace: "shop" };
  s.hasPods = hasPods;
  s.clusterIp = `10.96.${s.virtualIp.split(".")[2]}.100`;
  const ports = [{ name, port: protocol ? 9000 : 80, targetPort: BACKEND_PORT }];
  s.pending.push({
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec: { clusterIP: s.clusterIp, ports },
  }, {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { ...metadata, labels: { "kubernetes.io/service-name": s.name } },
    addressType: "IPv4",
    ports: [{ name, port: BACKEND_PORT }],
    endpoints: [{ addresses: [s.green.address], conditions: { ready: hasPods } }],
  });
}

/** `change` follows the edit of `toCluster`. */
function moving(move: Move, more: Partial<Case> = {}): Case {
  return {
    ...more,
    prepare(s) {
      s.edit({ toCluster: 0, ports: [move.protocol ? port(9000, "TCP") : port(80)] });
      createService(s, move);
    },
    async change(s) {
      s.edit({ toCluster: move.share });
      await more.change?.(s);
    },
  };
}

export const MOVES: Cases = {
  "move-half": moving({ share: 50 }),
  "move-tcp-none": moving(
    { share: 0, protocol: "TCP", name: "tcp", hasPods: false },
    { caller: "sidecar" },
  ),
  "move-done": moving(
    { share: 100 },
    { change: (s) => s.blue.stop(), warning: /lower `toCluster`/ },
  ),
  "move-without-pods": moving(
    { share: 50, hasPods: false },
    { warning: /the machines take the pods' 50%/ },
  ),
  "move-pods-fail": moving(
    { share: 50 },
    {
      change(s) {
        s.green.status = 503;
      },
      load: ["/"],
      breaks: both(/none has succeeded; that is the share of 50% to the Kubernetes Service/),
    },
  ),
};

/** These keep `status --wait` failing. */
export const WAITING_MOVES: Cases = {
  "move-port-is-tcp": {
    caller: "sidecar",
    prepare: (s) => s.edit({ toCluster: 0 }),
    change(s) {
      createService(s, { share: 50, name: "tcp" });
      s.edit({ toCluster: 50 });
    },
    breaks: { sidecar: /^delivery: .*waits at 0.*declares the protocol TCP/ },
  },
};
