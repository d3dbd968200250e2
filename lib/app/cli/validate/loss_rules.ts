/** The field and hint that `validate` adds to the findings of each `view/…` rule. */

export interface LossRule {
  /** The responsible field of a service or ServiceEntry, or `routes` for its VirtualService. */
  readonly field?: string;
  /** The field of a service that generates the responsible route or policy. */
  readonly generatedBy?: string;
  /** Replaces `generatedBy` and `hint` if the loss concerns a kind that its service generates. */
  readonly ifGenerated?: Readonly<Record<string, GeneratedLoss>>;
  /** The remedy, for rules whose messages have none. */
  readonly hint?: string;
  /** The loader's rule for the same problem. Default: the `pinnace/…` rule of the same name. */
  readonly sameAs?: string;
}

export interface GeneratedLoss {
  /** The responsible key of the service. */
  readonly key?: "tls" | "retries";
  readonly hint: string;
}

/** It does not advise to remove the setting, which may be the TLS of all other callers. */
const USE_ISTIOD = "set it up in these clients, or give them a sidecar that istiod configures";
const USE_ENVOY = "call through an Envoy if they need it";

export const LOSS_RULES: Readonly<Record<string, LossRule>> = {
  "view/ignored-object": { hint: "only proxies that istiod configures apply it" },
  "view/unserved-traffic": {
    hint: USE_ISTIOD,
    ifGenerated: {
      DestinationRule: {
        key: "tls",
        hint: "they may send plaintext; set up TLS in the client, or give it a sidecar",
      },
      VirtualService: { key: "retries", hint: "retry in the client, or give it a sidecar" },
    },
  },
  "view/other-rules": {
    hint: "merge them into one object",
    ifGenerated: {
      DestinationRule: {
        hint:
          "move your DestinationRule's `trafficPolicy` into the service, and define each subset " +
          "only once",
      },
      VirtualService: {
        hint: "move your VirtualService into the service's file, where it replaces the generated " +
          "one and its routes follow `split`, `timeout` and `retries`",
      },
    },
  },
  "view/missing-target": {
    field: "routes",
    generatedBy: "split",
    hint: "define the destination, or correct its name",
  },
  "view/match": { field: "routes", hint: "simplify the match" },
  "view/udp": { field: "ports", hint: "use TCP if the endpoints accept it" },
  "view/domain-taken": { field: "hosts" },
  "view/name-taken": { field: "hosts" },
  "view/port-taken": { field: "ports", sameAs: "pinnace/tcp-port-taken" },
  "view/shared-port": { field: "ports" },
  "view/port-offset": { field: "ports" },
  "view/server-name": { field: "hosts" },
  "view/wildcard-dns": { field: "hosts" },
  "view/wildcard-loop": { field: "hosts" },
  "view/dynamic-dns-tcp": { field: "ports" },
  "view/dynamic-dns-port": { field: "ports" },
  "view/round-robin-endpoints": { field: "endpoints" },
  "view/endpoint-address": { field: "endpoints" },
  "view/own-listener": { field: "endpoints" },
  "view/repeated-endpoint": { field: "endpoints", hint: "list it once, with a weight" },
  "view/drain-ignored": { field: "endpoints", hint: "drain fewer endpoints at a time" },
  "view/grpc-wildcard-host": { field: "hosts" },
  "view/grpc-subject-alt-names": { field: "subjectAltNames" },
  "view/grpc-match": {
    field: "routes",
    hint: "match on uri or a metadata header, and replace a long {m,n} in a regex with +",
  },
  "view/grpc-unix-endpoint": { field: "endpoints", hint: "use an IP address and a port" },
  "view/dubbo-split": { field: "routes", generatedBy: "split" },
  "view/dubbo-match": { field: "routes", hint: USE_ENVOY },
  "view/dubbo-timeout": { field: "routes", generatedBy: "timeout" },
  "view/dubbo-weight": { field: "endpoints" },
  "view/dubbo-failover": { field: "failover" },
  "view/dubbo-port": { field: "ports" },
  "view/dubbo-ports": { field: "ports" },
  "view/dubbo-wildcard-host": { field: "hosts" },
  "view/dubbo-subject-alt-names": { field: "subjectAltNames" },
  "view/dubbo-unix-endpoint": { field: "endpoints", hint: "use an IP address and a port" },
  "view/dubbo-loopback": { field: "endpoints" },
  "view/dubbo-metadata": { field: "endpoints" },
};
