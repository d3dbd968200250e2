/** Lists all conversion rules. Each has a section in docs/rules.md. */
import { CONFLICT_RULES } from "./conflicts.ts";
import { ENCODING_RULE } from "./convert.ts";
import { CRD_LIMIT_RULE } from "./crd/limits.ts";
import { ANNOTATION_RULE, LABEL_RULE } from "./labels.ts";
import { KIND_RULES } from "./rules/kind_rules.ts";
import { ANALYSIS_RULES } from "./analysis/analyse.ts";
import { MANIFEST_RULES } from "./manifest/manifest.ts";
import type { RuleInfo } from "./rules/rule.ts";
import { ALIAS_RULE } from "./aliases.ts";
import { DRAIN_RULE } from "./drain.ts";
import { TRAFFIC_RULES } from "./rules/traffic_rules.ts";
import { TCP_PORT_RULE } from "./cross_service.ts";
import { KEYS_LOST_RULE } from "./own_routes.ts";
import { SHARED_HOST_RULE } from "./shared_hosts.ts";
import { WILDCARD_RULE } from "./wildcards.ts";

/** All rules, deduplicated and sorted by id. */
export const RULES: readonly RuleInfo[] = [
  ...new Map<string, RuleInfo>(
    [
      ...KIND_RULES,
      ...CONFLICT_RULES,
      ENCODING_RULE,
      CRD_LIMIT_RULE,
      LABEL_RULE,
      ANNOTATION_RULE,
      TCP_PORT_RULE,
      SHARED_HOST_RULE,
      ALIAS_RULE,
      DRAIN_RULE,
      KEYS_LOST_RULE,
      WILDCARD_RULE,
      ...TRAFFIC_RULES,
      ...ANALYSIS_RULES,
      ...MANIFEST_RULES,
    ].map(({ id, severity }) => [id, { id, severity }]),
  ).values(),
].sort((a, b) => (a.id < b.id ? -1 : 1));
