/**
 * Completes the command of a remedy for the receiver's own operator. The remedy itself has
 * no flags that find the receiver, because it also goes to the site, which must not learn its paths.
 */
import { shellWords } from "../../base/util/shell.ts";
import type { FleetSite } from "../../base/model/fleet.ts";
import type { BlockedItem } from "./blocked_schema.ts";
import type { Status } from "./status_schema.ts";

const GRANT = /(?<=`)pinnace grant \w[\w.-]* --[^`]*(?=`)/g;
/** The command that confirms a removal in a cluster ends its remedy, and has no backquotes. */
const KUBECTL = /(?<=`)kubectl (?:label|annotate) [^`]*(?=`)|kubectl annotate [^`]*confirm=\w+$/g;
const CONFIRM = /pinnace snapshots confirm \w+$/;

/** Returns the quoted flags that find this receiver. Replicas are found through the kubeconfig. */
export function receiverFlagsOf({ replica, config, store }: Status): string {
  if (replica || config === undefined) return "";
  return shellWords(["--config", config, "--store", store.place]);
}

export function completeRemedy(remedy: string, flags: string): string {
  if (flags === "") return remedy;
  const complete = (command: string): string => `${command} ${flags}`;
  const granting = remedy.replace(GRANT, complete);
  // A confirmation goes to an admin API, which the flags of a cluster do not find.
  return flags.startsWith("--config ") ? granting.replace(CONFIRM, complete) : granting;
}

/** Only the remedy of an object that this instance blocks is for this instance. */
export function remedyOfBlock({ source, remedy }: BlockedItem, status: Status): string {
  return source === undefined ? remedy : completeRemedy(remedy, receiverFlagsOf(status));
}

/** Completes the remedies of a site's problems. Without a report, a refusal's message has its remedy. */
export function withReceiverFlags(site: FleetSite, flags: string, kubectlFlags = ""): FleetSite {
  const complete = (command: string): string =>
    `${command} ${command.startsWith("kubectl ") ? kubectlFlags : flags}`.trimEnd();
  const problems = site.problems.map((one) => ({
    ...one,
    message: completeRemedy(one.message, flags),
    remedy: one.remedy && completeRemedy(one.remedy, flags).replace(KUBECTL, complete),
    ...(one.addressCommands && { addressCommands: one.addressCommands.map(complete) }),
    ...(one.commands && { commands: one.commands.map(complete) }),
  }));
  return { ...site, problems };
}
