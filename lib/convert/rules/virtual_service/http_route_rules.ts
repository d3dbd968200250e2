/**
 * Rules for what an HTTP route is: it sends requests on, redirects or answers them, or leaves them to
 * another VirtualService.
 *
 * @module
 */
import type { HTTPRoute, VirtualService } from "../../../wire/istio.ts";
import { HTTP_ACTION_RULES } from "./http_action_rules.ts";
import { HTTP_FAULT_RULES } from "./http_fault_rules.ts";
import { HTTP_MATCH_RULES } from "./http_match_rules.ts";
import { forParts, type Placed } from "../part_rules.ts";
import type { Rule } from "../rule.ts";
import { isSplit, SPLIT_HINT } from "./split_routes.ts";

const action: Rule<VirtualService> = {
  id: "istio/http-route",
  severity: "error",
  check: ({ spec: { hosts, http } }, report) => {
    const isDelegate = hosts.length === 0;
    http.forEach((route, index) => {
      const path = ["http", index];
      const say = (key: string, message: string) => report({ path: [...path, key], message });
      if (!isDelegate && route.delegate !== undefined) {
        if (route.redirect !== undefined) say("redirect", "a route that delegates has no redirect");
        if (route.route.length > 0) say("route", "a route that delegates has no destinations");
        return;
      }
      if (isDelegate && route.delegate !== undefined) {
        say("delegate", "what is delegated to cannot delegate further");
      }
      if (route.mirror !== undefined && route.mirrors.length > 0) {
        say("mirror", "a route has a `mirror` or `mirrors`, not both");
      }
      for (const key of clashesOf(route)) {
        say(key, `a route with a \`${answerOf(route)}\` has no \`${key}\``);
      }
      if (route.route.length > 0 || answerOf(route) !== undefined) return;
      const hint = isSplit(http, index)
        ? SPLIT_HINT
        : "give it a `route`, a `redirect`, a `directResponse` or a `delegate`";
      report({ path, message: "the route leads nowhere", hint });
    });
  },
};

/** What a route does in place of sending requests on. */
function answerOf({ redirect, directResponse }: HTTPRoute): string | undefined {
  if (redirect !== undefined) return "redirect";
  return directResponse === undefined ? undefined : "directResponse";
}

function clashesOf(route: HTTPRoute): string[] {
  if (answerOf(route) === undefined) return [];
  return [
    ...(route.route.length > 0 ? ["route"] : []),
    ...(["fault", "rewrite"] as const).filter((key) => route[key] !== undefined),
    ...(route.redirect !== undefined && route.directResponse !== undefined
      ? ["directResponse"]
      : []),
  ];
}

function httpOf({ http }: VirtualService): Iterable<Placed<HTTPRoute>> {
  return http.entries().map(([index, route]): Placed<HTTPRoute> => [["http", index], route]);
}

/** Rules for HTTP routes. */
export const HTTP_ROUTE_RULES: readonly Rule<VirtualService>[] = [
  action,
  ...HTTP_MATCH_RULES,
  ...forParts([...HTTP_ACTION_RULES, ...HTTP_FAULT_RULES], httpOf),
];
