/**
 * Translates services for proxyless Dubbo applications, which use `xds://HOST:PORT` as their
 * registry. They get one constant Listener, one RouteConfiguration with a virtual host per service,
 * and each service's endpoints. Dubbo does not request clusters.
 */
import type { Translator } from "../translator.ts";
import { DubboApplication } from "./application.ts";
import { DUBBO_ROUTES, dubboListener } from "./listener.ts";
import { type DubboHost, dubboRoutes } from "./routes.ts";

export const dubboTranslator: Translator<DubboHost | undefined> = {
  standing() {
    return {
      resources: { Listener: [dubboListener()] },
      // The RouteConfiguration must exist even without services.
      parts: [{ type: "RouteConfiguration", name: DUBBO_ROUTES, data: undefined }],
    };
  },

  contribute(served, _context, addresses) {
    return new DubboApplication(served, addresses).contribution();
  },

  assemble(_type, name, parts, { namespace }) {
    const hosts = parts.flatMap(({ key, data }) => data === undefined ? [] : [{ key, data }]);
    return dubboRoutes(name, hosts, namespace);
  },
};
