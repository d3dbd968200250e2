/** The last steps of `pinnace check` for a registry: the services that the entry would serve. */
import type { SourceSettings } from "../../model/settings.ts";
import { type DiagnosisContext, ok, type Step, warning } from "../diagnosis/step.ts";
import type { RegistrySelection, RegistryService } from "./feed.ts";
import type { RegistryKeys } from "./keys.ts";

/** Describes the selected services, as a client would pass them to `sync`. */
export function serviceSteps(
  _config: RegistryKeys & SourceSettings,
  _context: Pick<DiagnosisContext, "settings">,
  services: readonly RegistryService[],
  { emptyHint }: Pick<RegistrySelection, "emptyHint">,
): Step[] {
  if (services.length === 0) return [warning("services", "found no services", emptyHint)];
  return [ok("services", `found ${services.length}`)];
}
