/** `pinnace explain`: shows what each client type receives for a service, and why. */
import { suppliedHosts } from "../../../core/config/supplied_hosts.ts";
import type { ClientKind } from "../../../base/model/settings.ts";
import { supplierOf } from "../../../base/model/supplied_hosts.ts";
import { AdminError, type AdminOptions } from "../admin/client.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { SideError } from "../diff/side.ts";
import { EXIT } from "../exit.ts";
import { findService, knownServices } from "../../daemon/find_service.ts";
import { explainWithHealth } from "./health.ts";
import { type RunningState, withRunning } from "./running.ts";
import type { Explanation } from "./schema.ts";
import { explainService } from "./service.ts";
import { explanationLines } from "./text.ts";
import { type ConfigPaths, describeFindings, describeOffline, readConfig } from "../read_config.ts";
import { rulesHint } from "../validate/rule_docs.ts";
import { escapeControls } from "../../../base/util/display.ts";
import { errorText, safeJson, type Screens } from "../output/terminal.ts";

/** Client types in output order. */
const CLIENT_KINDS: readonly ClientKind[] = ["istio", "envoy", "grpc", "dubbo"];

export interface ExplainOptions {
  readonly config: ConfigPaths;
  /** `namespace/name`, a name, or a host. If no service matches, it may be the ID of a rule. */
  readonly service: string;
  /** The client type to explain. Defaults to all. */
  readonly as?: ClientKind;
  readonly format: "text" | "json";
  /** If set, the state of this instance is included. */
  readonly running?: AdminOptions;
}

/**
 * Prints the explanation. Configuration errors go to stderr, because the affected objects are not
 * served. Returns 1 if the service is not found or the configuration has errors, otherwise 0.
 */
export async function explain(
  { config, service: query, as, format, running }: ExplainOptions,
  { out, err }: Screens,
): Promise<number> {
  const read = readConfig(config);
  const errors = read.findings.filter(({ severity }) => severity === "error");
  await err.write(describeFindings(errors));
  const local = snapshotOf(read);
  if (local === undefined) return EXIT.failure;
  let state: RunningState = { snapshot: local, remote: [] };
  try {
    if (running !== undefined) state = await withRunning(local, running);
  } catch (error) {
    if (!(error instanceof SideError || error instanceof AdminError)) throw error;
    await err.write(errorText(error));
    return EXIT.failure;
  }
  const { snapshot, remote } = state;
  const offline = running === undefined ? describeOffline(read) : "";
  const remarks = offline &&
    `${offline}add --running to include the state of the running instance\n`;
  const found = findService(query, knownServices(snapshot));
  if (typeof found === "string") {
    if ((await import("../rules/catalog.ts")).findRule(query) !== undefined) {
      const { showRules } = await import("../rules/rules.ts");
      return await showRules({ ids: [query], format }, { out, err });
    }
    const supplier = running ? undefined : supplierOf(query, suppliedHosts(snapshot.settings));
    const message = supplier === undefined
      ? found
      : `service ${query} is not in the files; ${supplier.source} may supply it`;
    await err.write(`error: ${escapeControls(message)}\n${remarks}`);
    return EXIT.failure;
  }
  const sources = { read, snapshot, remote, kinds: as === undefined ? CLIENT_KINDS : [as] };
  let explained: Explanation;
  try {
    explained = running === undefined
      ? explainService(found, sources)
      : await explainWithHealth(found, sources, running);
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    await err.write(errorText(error));
    return EXIT.failure;
  }
  const text = format === "json"
    ? safeJson(explained, 2)
    : explanationLines(explained, out.colours).join("\n");
  await out.write(`${text}\n`);
  const rules = [...errors, ...explained.findings].map(({ rule }) => rule);
  if (format === "text") await err.write(rulesHint(rules));
  await err.write(remarks);
  return errors.length === 0 ? EXIT.ok : EXIT.failure;
}
