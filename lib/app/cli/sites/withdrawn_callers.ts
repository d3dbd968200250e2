/** Confirms in the cluster that the callers which `grant --replace` drops have lost their access. */
import { AUTHORIZATION_POLICY } from "../../../base/model/kind.ts";
import { type Clock, monotonicClock } from "../../../base/util/clock.ts";
import type { SiteGrants } from "../../../sites/enrol/record.ts";
import { Leases } from "../../../kubernetes/replica/lease.ts";
import {
  type Callers,
  callersOf,
  excessCallers,
  readPolicy,
} from "../../../kubernetes/replica/tunnel/mesh/policy.ts";
import {
  abandonedBy,
  readTunnel,
  tunnelLeaseName,
  type TunnelRecord,
} from "../../../kubernetes/replica/tunnel/records.ts";
import { hasStatus } from "../../../kubernetes/api/errors.ts";
import { SetupError } from "../certs/setup_error.ts";
import { type Connection, kubectlCommand } from "../cluster/connection.ts";

/** Milliseconds. */
const POLL_INTERVAL = 500;
const TIMEOUT = 30_000;

export interface GrantChange {
  readonly source: string;
  readonly before: SiteGrants;
  readonly after: SiteGrants;
}

/**
 * Waits until the site's policy admits only the granted callers, and returns the lines to print.
 * Throws if others keep their access, including those of an earlier withdrawal.
 */
export async function confirmCallers(
  cluster: Connection | undefined,
  change: GrantChange,
  clock: Clock = monotonicClock,
): Promise<string[]> {
  const { source, before, after } = change;
  const granted = grantedBy(after);
  const withdrawn = excessCallers(grantedBy(before), granted).join(", ");
  const name = tunnelLeaseName(source);
  const deadline = clock.now() + TIMEOUT;
  while (true) {
    const tunnel = cluster && await tunnelOf(cluster, name);
    if (cluster === undefined || tunnel?.identity === undefined) {
      if (withdrawn === "" || before.callers === undefined) return [];
      return [`${withdrawn} is refused only once the site has a tunnel with \`tunnel.mesh\`.`];
    }
    const excess = await excessIn(cluster, name, granted);
    if (excess === undefined) {
      return [
        `Its callers are NOT CONFIRMED, because you may not read the ${AUTHORIZATION_POLICY} ${name}.`,
      ];
    }
    if (excess === "") {
      return withdrawn ? [`Its ${AUTHORIZATION_POLICY} no longer admits ${withdrawn}.`] : [];
    }
    // A replica that has gone silent may still have the ports.
    if (tunnel.holder === undefined && abandonedBy(tunnel.status) === undefined) {
      return [
        `Its tunnel is down. Its ports stay closed while its ${AUTHORIZATION_POLICY} admits ${excess}.`,
      ];
    }
    const fault = tunnel.meshFault?.severity === "error" ? tunnel.meshFault.message : undefined;
    if (fault !== undefined || clock.now() >= deadline) {
      const namespace = cluster.target.leaseNamespace!;
      const edit = ["--namespace", namespace, "edit", "authorizationpolicy", name];
      throw new SetupError(`the grants are stored, but ${excess} MAY STILL CALL THE SITE`, [
        fault ??
          `no replica has updated its ${AUTHORIZATION_POLICY} in time; see \`pinnace fleet\``,
        "the receiver keeps trying; repeat this command to check",
        `or remove those callers yourself: ${kubectlCommand(cluster, ...edit)}`,
      ]);
    }
    await clock.sleep(POLL_INTERVAL, cluster.signal);
  }
}

function grantedBy({ namespaces, callers = [] }: SiteGrants): Callers {
  return callersOf({ namespaces, callers });
}

async function tunnelOf(
  { resources, target, signal }: Connection,
  name: string,
): Promise<TunnelRecord | undefined> {
  const lease = await new Leases(resources.client, target.leaseNamespace!).get(name, signal);
  return lease && readTunnel(lease);
}

/** Returns the callers that a policy admits without a grant, or undefined if it is unreadable. */
async function excessIn(
  { resources, target, signal }: Connection,
  name: string,
  granted: Callers,
): Promise<string | undefined> {
  const scope = { kind: AUTHORIZATION_POLICY, namespace: target.leaseNamespace! };
  const query = { fieldSelector: `metadata.name=${name}` };
  try {
    const { objects } = await resources.list(scope, query, readPolicy, signal);
    return objects.flatMap((policy) => excessCallers(policy, granted)).join(", ");
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
    return undefined;
  }
}
