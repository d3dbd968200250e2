/** `pinnace explain`: shows what each client type receives for a service, and why. */
import type { ClientKind } from "../../model/settings.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { EXIT } from "../exit.ts";
import { findService, knownServices } from "./find.ts";
import { explainService } from "./service.ts";
import { explanationLines } from "./text.ts";
import {
  type ConfigPaths,
  describeFindings,
  describeRemoteSources,
  readConfig,
} from "../read_config.ts";
import { rulesHint } from "../validate/rule_docs.ts";
import { escapeControls } from "../../base/display.ts";
import { safeJson, type Screens } from "../output/terminal.ts";

/** Client types in output order. */
const CLIENT_KINDS: readonly ClientKind[] = ["istio", "envoy", "grpc", "dubbo"];

export interface ExplainOptions {
  readonly config: ConfigPaths;
  /** `namespace/name`, a name, or a host. If no service matches, it may be the ID of a rule. */
  readonly service: string;
  /** The client type to explain. Defaults to all. */
  readonly as?: ClientKind;
  readonly format: "text" | "json";
}

/**
 * Prints the explanation. Configuration errors go to stderr, because the affected objects are not
 * served. Returns 1 if the service is not found or the configuration has errors, otherwise 0.
 */
export async function explain(
  { config, service: query, as, format }: ExplainOptions,
  { out, err }: Screens,
): Promise<number> {
  const read = readConfig(config);
  const errors = read.findings.filter(({ severity }) => severity === "error");
  await err.write(describeFindings(errors));
  const snapshot = snapshotOf(read);
  if (snapshot === undefined) return EXIT.failure;
  const found = findService(query, knownServices(snapshot));
  if (typeof found === "string") {
    if ((await import("../rules/catalog.ts")).findRule(query) !== undefined) {
      const { showRules } = await import("../rules/rules.ts");
      return await showRules({ ids: [query], format }, { out, err });
    }
    await err.write(`error: ${escapeControls(found)}\n${describeRemoteSources(read)}`);
    return EXIT.failure;
  }
  const explained = explainService(found, {
    read,
    snapshot,
    kinds: as === undefined ? CLIENT_KINDS : [as],
  });
  const text = format === "json"
    ? safeJson(explained, 2)
    : explanationLines(explained, out.colours).join("\n");
  await out.write(`${text}\n`);
  const rules = [...errors, ...explained.findings].map(({ rule }) => rule);
  if (format === "text") await err.write(rulesHint(rules));
  await err.write(describeRemoteSources(read));
  return errors.length === 0 ? EXIT.ok : EXIT.failure;
}
