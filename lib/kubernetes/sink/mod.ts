/** Writes the resources to a Kubernetes API server. See docs/reference/kubernetes.md. */
import { problem } from "../../core/config/problem.ts";
import { checkPath } from "../../core/config/settings/checks.ts";
import type { KubernetesSettings } from "../../base/model/settings.ts";
import type { Sink } from "../../core/plugin/sink.ts";

const MOVE_UP = "move it up one level, beside `kubernetes`";

const sink: Sink<{ readonly kubernetes: KubernetesSettings }> = {
  keys({ mapping, path, text, toModel, z }) {
    const namespace = z.string()
      .regex(/^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/, "must be a namespace name");
    const kubernetes = mapping(
      {
        kubeconfig: path("Kubeconfig file. Default: the pod's service account.").optional(),
        context: text("Context in the kubeconfig. Default: its current-context.").optional(),
        owner: text("Name that marks this sink's objects in the cluster. Default: `instance`.")
          .max(253, "must be at most 253 characters long").optional(),
        namespaces: z.array(namespace).min(1, "must not be empty; omit it to use all namespaces")
          .max(1000, "must have at most 1000 items")
          .describe("The only namespaces to read and write. Default: all.").optional(),
        replicated: z.boolean().describe(
          "With `receive`: write only the objects of connected sources, under a Lease each, so " +
            "that any number of replicas can run. Default: true.",
        ).meta({ default: true }).optional(),
        leaseNamespace: namespace.describe(
          "Namespace of a replica's Leases. Default: that of the pod or of the context.",
        ).optional(),
        liveness: z.enum(["source", "replica"]).describe(
          "The Leases that a replica renews: that of each source, or only one of its own, so " +
            "that idle sources cause no writes. Default: source.",
        ).meta({ default: "source" }).optional(),
      },
      { elsewhere: { name: MOVE_UP, wave: MOVE_UP } },
    ).transform(toModel<KubernetesSettings>());
    return { kubernetes: kubernetes.describe("Writes Istio objects to a Kubernetes cluster.") };
  },

  check({ kubernetes: { kubeconfig, context } }, entry, environment) {
    const path = [...entry, "kubernetes"];
    if (kubeconfig !== undefined || context === undefined) {
      return checkPath(kubeconfig, [...path, "kubeconfig"], environment);
    }
    const message = "`context` needs `kubeconfig`; without one, the pod's service account is used";
    const hint = "set `kubeconfig` to the file that defines the context, or remove `context`";
    return [problem("config/missing", [...path, "context"], message, hint)];
  },

  run: async (...args) => await (await import("./run.ts")).run(...args),
  diagnose: async (...args) => await (await import("./diagnose/diagnose.ts")).diagnose(...args),
};

export default sink;
