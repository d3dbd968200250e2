/**
 * Warns of grants that are probably mistyped. They are no errors: a namespace may be created later,
 * and a newer receiver may know more fields.
 */
import { matchesAny } from "../../base/pattern.ts";
import { GENERATED_KINDS } from "../../model/generated_names.ts";
import { hasStatus } from "../../sinks/kubernetes/api/errors.ts";
import { unknownPathOf } from "../../snapshot/grants/fields/restricted_values.ts";
import { fieldPathsOf } from "../../snapshot/grants/fields/walk.ts";
import type { GrantFlags } from "./grants.ts";
import type { Receiver } from "./receiver.ts";

/** Returns the text for standard error. The flags must be valid. */
export async function grantWarnings(flags: GrantFlags, receiver: Receiver): Promise<string> {
  const warnings = (flags.field ?? []).filter((one) => !matchesField(one))
    .map((one) => `--field ${one} matches no field; copy the path from the refusal`);
  for (const name of flags.caller ?? []) {
    if (await lacksNamespace(receiver, name)) {
      warnings.push(`--caller ${name} names no namespace of the cluster; check its spelling`);
    }
  }
  return warnings.map((text) => `warning: ${text}\n`).join("");
}

function matchesField(pattern: string): boolean {
  return GENERATED_KINDS.flatMap((kind) => [unknownPathOf(kind), ...fieldPathsOf(kind)])
    .some((path) => matchesAny([pattern], path));
}

/** Granting needs no right to read namespaces. */
async function lacksNamespace({ cluster }: Receiver, name: string): Promise<boolean> {
  try {
    await cluster?.resources.client.call({ path: `/api/v1/namespaces/${name}` }, cluster.signal);
    return false;
  } catch (error) {
    return hasStatus(error, 404);
  }
}
