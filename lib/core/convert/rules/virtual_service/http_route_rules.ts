/** Rules for HTTP routes. Each must forward, redirect, respond directly or delegate. */
import type { HTTPRoute, VirtualService } from "../../../../base/wire/istio.ts";
import { HTTP_ACTION_RULES } from "./http_action_rules.ts";
import { HTTP_FAULT_RULES } from "./http_fault_rules.ts";
import { HTTP_MATCH_RULES } from "./http_match_rules.ts";
import { forParts, type Located } from "../part_rules.ts";
import type { Rule } from "../rule.ts";
import { isSplit, SPLIT_HINT } from "./split_routes.ts";

const action: Rule<VirtualService> = {
  id: "istio/http-route",
  severity: "error",
  check: ({ spec: { hosts, http } }, report) => {
    const isDelegate = hosts.length === 0;
    http.forEach((route, index) => {
      const path = ["http", index];
      const reportField = (key: string, message: string) =>
        report({ path: [...path, key], message });
      if (!isDelegate && route.delegate !== undefined) {
        if (route.redirect !== undefined) {
          reportField("redirect", "a delegating route cannot have a redirect");
        }
        if (route.route.length > 0) {
          reportField("route", "a delegating route cannot have destinations");
        }
        return;
      }
      if (isDelegate && route.delegate !== undefined) {
        reportField("delegate", "a delegate VirtualService cannot delegate further");
      }
      if (route.mirror !== undefined && route.mirrors.length > 0) {
        reportField("mirror", "a route cannot have both `mirror` and `mirrors`");
      }
      for (const key of conflictingFields(route)) {
        reportField(key, `a route with a \`${responseFieldOf(route)}\` cannot have \`${key}\``);
      }
      if (route.route.length > 0 || responseFieldOf(route) !== undefined) return;
      const hint = isSplit(http, index)
        ? SPLIT_HINT
        : "add a `route`, `redirect`, `directResponse` or `delegate`";
      report({ path, message: "route has no destination", hint });
    });
  },
};

/** Returns the field that makes the route respond instead of forwarding, if any. */
function responseFieldOf({ redirect, directResponse }: HTTPRoute): string | undefined {
  if (redirect !== undefined) return "redirect";
  return directResponse === undefined ? undefined : "directResponse";
}

function conflictingFields(route: HTTPRoute): string[] {
  if (responseFieldOf(route) === undefined) return [];
  return [
    ...(route.route.length > 0 ? ["route"] : []),
    ...(["fault", "rewrite"] as const).filter((key) => route[key] !== undefined),
    ...(route.redirect !== undefined && route.directResponse !== undefined
      ? ["directResponse"]
      : []),
  ];
}

function httpOf({ http }: VirtualService): Iterable<Located<HTTPRoute>> {
  return http.entries().map(([index, route]): Located<HTTPRoute> => [["http", index], route]);
}

export const HTTP_ROUTE_RULES: readonly Rule<VirtualService>[] = [
  action,
  ...HTTP_MATCH_RULES,
  ...forParts([...HTTP_ACTION_RULES, ...HTTP_FAULT_RULES], httpOf),
];
