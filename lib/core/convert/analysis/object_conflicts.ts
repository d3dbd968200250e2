/** Rules for conflicting objects, of which Istio applies one. Each one's finding names another. */
import { quote } from "../rules/names.ts";
import type { AnalysisRule } from "./analysis_rule.ts";
import { ClaimIndex } from "./claim_index.ts";
import { type AnalysedObject, type Facts, fullName } from "./facts.ts";
import { formatLabels } from "./label_index.ts";

const sameHost: AnalysisRule = {
  id: "pinnace/virtual-service-rivals",
  severity: "warning",
  reads: ["route"],
  check: ({ members }, report) => {
    const claims = new ClaimIndex();
    for (const member of members) {
      const { route } = member.facts;
      if (route === undefined || !route.gateways.some(({ text }) => text === "mesh")) continue;
      for (const { text, path } of route.hosts) {
        claims.add(text, { member, path, discriminator: member.index });
      }
    }
    for (const { key: host, claim, conflicting } of claims.conflicts()) {
      report(claim.member, () => ({
        path: claim.path,
        message: `${nameOf(conflicting)} also routes ${
          quote(host)
        }; sidecars use only one of the two`,
        hint: mergeHint(claim.member.facts, conflicting.member.facts),
      }));
    }
  },
};

/** A generated VirtualService cannot be edited, so its routes cannot be merged by hand. */
function mergeHint(one: Facts, other: Facts): string {
  const written = [one, other].filter(({ isManifest }) => isManifest);
  if (written.length === 2) {
    return "merge the routes into one VirtualService, or export them to different namespaces";
  }
  if (written.length === 0) {
    return "give each service its own host, or export them to different namespaces";
  }
  return `move VirtualService ${
    fullName(written[0]!)
  } into the service's file, where it replaces ` +
    "the generated one and its routes follow `split`, `timeout` and `retries`";
}

const sameWorkloads: AnalysisRule = {
  id: "pinnace/selector-rivals",
  severity: "warning",
  reads: ["selects"],
  check: ({ members }, report) => {
    const claims = new ClaimIndex();
    for (const member of members) {
      const { kind, namespace, selects } = member.facts;
      if (selects === undefined) continue;
      const key = `${kind} ${namespace} ${formatLabels(selects)}`;
      claims.add(key, { member, path: [], discriminator: member.index });
    }
    for (const { claim: { member, path }, conflicting } of claims.conflicts()) {
      const { kind, namespace, selects } = member.facts;
      report(member, () => {
        const labels = formatLabels(selects!);
        const workloads = labels === ""
          ? `every workload in ${namespace}`
          : `the workloads with ${labels}`;
        return {
          path,
          message: `${nameOf(conflicting)} also selects ${workloads}; ` +
            `Istio applies only one ${kind}, and the choice is unspecified`,
          hint: "keep only one, or give them different selectors",
        };
      });
    }
  },
};

const sameServer: AnalysisRule = {
  id: "pinnace/gateway-rivals",
  severity: "warning",
  reads: ["gateway"],
  check: ({ members }, report) => {
    const claims = new ClaimIndex();
    for (const member of members) {
      const { gateway } = member.facts;
      for (const { path, port, bind, hosts } of gateway?.servers ?? []) {
        const listener = `${formatLabels(gateway!.selector)} ${bind} ${port}`;
        for (const { host } of hosts) {
          claims.add(`${listener} ${host}`, { member, path, discriminator: member.index });
        }
      }
    }
    for (const { key, claim: { member, path }, conflicting } of claims.conflicts()) {
      report(member, () => {
        const [port, host] = key.split(" ").slice(-2);
        return {
          path,
          message: `${nameOf(conflicting)} also serves ${quote(host!)} on port ${port} ` +
            "of the same workloads",
          hint: "remove the host from one of the two",
        };
      });
    }
  },
};

const sameCertificate: AnalysisRule = {
  id: "pinnace/gateway-certificate-shared",
  severity: "warning",
  reads: ["gateway"],
  check: ({ members }, report) => {
    const claims = new ClaimIndex();
    for (const member of members) {
      const { gateway } = member.facts;
      for (const { path, certificate } of gateway?.servers ?? []) {
        if (certificate === undefined) continue;
        const key = `${formatLabels(gateway!.selector)} ${certificate}`;
        claims.add(key, { member, path: [...path, "tls"], discriminator: member.index });
      }
    }
    for (const { claim: { member, path }, conflicting } of claims.conflicts()) {
      report(member, () => ({
        path,
        message:
          `${nameOf(conflicting)} uses the same certificate on the same workloads; a client ` +
          "that reuses an HTTP/2 connection for the other host gets a 404",
        hint: "merge the servers into one Gateway, or give each its own certificate",
      }));
    }
  },
};

const sameProtocol: AnalysisRule = {
  id: "pinnace/service-entry-protocols",
  severity: "warning",
  reads: ["entry"],
  check: ({ members }, report) => {
    const claims = new ClaimIndex();
    for (const member of members) {
      const { entry } = member.facts;
      entry?.ports.forEach(({ number, protocol }, index) => {
        const path = ["ports", index, "protocol"];
        for (const host of entry.hosts) {
          claims.add(`${host} ${number}`, { member, path, discriminator: protocol });
        }
      });
    }
    for (const { key, claim, conflicting } of claims.conflicts()) {
      if (claim.member === conflicting.member) continue; // A separate rule reports duplicate ports.
      report(claim.member, () => {
        const [host, port] = key.split(" ");
        return {
          path: claim.path,
          message:
            `${nameOf(conflicting)} declares ${
              quote(host!)
            } on port ${port} as ${conflicting.discriminator}, not ` +
            `${claim.discriminator}; sidecars use only one of the two`,
          hint: "use the same protocol in both, or export them to different namespaces",
        };
      });
    }
  },
};

function nameOf({ member }: { readonly member: AnalysedObject }): string {
  return fullName(member.facts);
}

export const OBJECT_CONFLICT_RULES: readonly AnalysisRule[] = [
  sameHost,
  sameWorkloads,
  sameServer,
  sameCertificate,
  sameProtocol,
];
