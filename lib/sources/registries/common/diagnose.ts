/** The last steps of `pinnace check` for any registry: which services the source would serve. */
import { nearest } from "../../../base/util/nearest.ts";
import { matchesPattern } from "../../../base/util/pattern.ts";
import { listFirst, plural } from "../../../base/util/text.ts";
import { quote } from "../../../core/convert/rules/names.ts";
import { isIneffectiveEdit } from "../../../base/model/ineffective_edit.ts";
import type { Settings, SourceSettings } from "../../../base/model/settings.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  ok,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { tlsTargetsIn } from "../../../core/snapshot/tls_targets.ts";
import { localRulesIn } from "../../plugin/local_rules.ts";
import { byClaim, Catalogue, type EntryStore, hostIn } from "./catalogue.ts";
import type { RegistrySelection, RegistryService } from "./feed.ts";
import { type RegistryKeys, selectsService } from "./keys.ts";
import { entryOptions, namespaceProblem } from "./options.ts";
import { isRemote } from "../../../core/config/remote_address.ts";
import {
  causeAt,
  decisiveCause,
  leadsToCaller,
  LOOPBACK_EFFECT,
  REGISTRY_LOOPBACK_REMEDIES,
} from "../../../base/model/loopback_endpoint.ts";

/** The hosts, and the findings of each rule, that are shown. */
const MAX_SHOWN = 3;

const NO_STORE: EntryStore = { names: () => [], get: () => undefined, set() {}, delete() {} };

/** Warns of each item of `services` that matches none of the names that the registry lists. */
export function unmatchedSteps(
  { services }: Pick<RegistryKeys, "services">,
  listed: readonly string[],
  key = "services",
): CheckStep[] {
  if (listed.length === 0) return []; // the cause is elsewhere, and `serviceSteps` names it
  return services.filter((one) => !listed.some((name) => matchesPattern(one, name))).map((one) => {
    const closest = nearest(one, listed);
    const remedy = closest === undefined
      ? `write names as the registry does, such as ${quote(listed[0]!)}`
      : `did you mean ${quote(closest)}?`;
    return warning("services", `${quote(one)} in \`${key}\` matches no service`, remedy);
  });
}

/** Describes the selected services, as a client would pass them to `sync`. */
export function serviceSteps(
  config: RegistryKeys & SourceSettings,
  context: Pick<DiagnosisContext, "settings" | "local">,
  services: readonly RegistryService[],
  { emptyHint }: Pick<RegistrySelection, "emptyHint">,
): CheckStep[] {
  const { settings, local } = context;
  const rules = local && { tlsTargets: tlsTargetsIn(local), tlsRules: localRulesIn(local) };
  const options = entryOptions(config, { ...settings.defaults, ...rules });
  const problem = namespaceProblem(config, options);
  if (problem !== undefined) return [failed("services", problem.message, problem.hint)];
  const selected = services.filter(({ names }) => selectsService(config, names.service ?? ""));
  if (selected.length === 0) return [warning("services", "found no services", emptyHint)];
  const instances = selected.reduce((sum, { instances }) => sum + instances.length, 0);
  const found = `found ${plural(selected.length, "service")} with ${plural(instances, "instance")}`;
  if (instances === 0) return [warning("services", found, emptyHint)];
  const catalogue = new Catalogue(NO_STORE, options);
  for (const service of selected.sort(byClaim)) catalogue.write(service);
  const hosts = catalogue.slots()
    .flatMap(({ key, ports }) => ports.map(({ number }) => `${hostIn(key)}:${number}`))
    .toArray().sort();
  const remedy = "check the health, weight, address and port of the instances in the registry";
  const summary = catalogue.endpoints === 0
    ? warning("services", `${found}, but none can take traffic`, remedy)
    : ok(
      "services",
      `${found} (${catalogue.endpoints} in service): ${listFirst(hosts, MAX_SHOWN)}`,
    );
  const findings = catalogue.findings.list(MAX_SHOWN);
  const names = selected.map(({ names }) => names.service?.toLowerCase() ?? "");
  const patterns = Object.keys(config.overrides ?? {}).map((one) => one.toLowerCase());
  return [
    summary,
    ...loopbackSteps(selected, config.tunnel !== false, settings),
    ...unmatchedSteps({ services: patterns }, names, "overrides"),
    ...findings.map((one) =>
      (isIneffectiveEdit(one) ? failed : warning)("services", one.message, one.hint!)
    ),
  ];
}

function loopbackSteps(
  services: readonly RegistryService[],
  mayTunnel: boolean,
  { sinks, listen }: Settings,
): CheckStep[] {
  const local = services.flatMap(({ instances }) => instances)
    .filter(({ address }) => leadsToCaller(address));
  if (local.length === 0) return [];
  const direct = sinks.filter(({ tunnel }) => tunnel === undefined || !mayTunnel);
  const causes = direct.filter(isRemote).map(causeAt);
  if (listen.some(isRemote)) causes.push("impossible");
  if (causes.length > 0) {
    const detail = `${plural(local.length, "instance")} on loopback, which ${LOOPBACK_EFFECT}`;
    return [warning("services", detail, REGISTRY_LOOPBACK_REMEDIES[decisiveCause(causes)])];
  }
  const sink = sinks.find(({ tunnel }) => mayTunnel && tunnel?.allowLocal === false);
  if (sink === undefined) return [];
  return [warning(
    "services",
    `the tunnel of sink ${sink.name} leaves out ${plural(local.length, "instance")} on loopback`,
    "register another address, or set `tunnel: { allowLocal: true }` on the sink",
  )];
}
