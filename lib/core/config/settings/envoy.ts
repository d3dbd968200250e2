/** The `envoy` section: settings for Envoys that connect to Pinnace directly. */
import ipaddr from "ipaddr.js";
import * as z from "zod";
import { isLoopback } from "../../../base/util/loopback.ts";
import type { Service } from "../../../base/model/service.ts";
import type { EnvoySettings } from "../../../base/model/settings.ts";
import { type Problem, warning } from "../problem.ts";
import { mapping, text, toModel } from "./fields.ts";

const OFFSET_RANGE = "must be an integer from 0 to 65534";

export const envoySchema = mapping({
  bind: z.string().refine(isAddress, "must be an IP address such as 127.0.0.1 or ::1").describe(
    "IP address that outbound listeners bind to. They have no authentication, so any " +
      "client that can reach this address can reach every service.",
  ).default("127.0.0.1"),
  portOffset: z.int(OFFSET_RANGE).min(0, OFFSET_RANGE).max(65534, OFFSET_RANGE)
    .describe("Offset added to a service port to get its listener port.").default(0),
  trustedCa: text(
    "CA bundle on the Envoy's machine, for upstream TLS that names no CA of its own.",
  ).default("/etc/ssl/certs/ca-certificates.crt"),
}).describe("Settings for Envoys that connect to Pinnace directly.").transform(
  toModel<EnvoySettings>(),
)
  .prefault({});

function isAddress(text: string): boolean {
  return ipaddr.IPv4.isValidFourPartDecimal(text) ||
    (ipaddr.IPv6.isValid(text) && !text.includes("%"));
}

/** Warns that an Envoy bound off loopback is an open proxy. */
export function checkEnvoy(input: z.input<typeof envoySchema>): Problem[] {
  const bind = input?.bind;
  if (bind === undefined || isLoopback(bind)) return [];
  const message =
    `Envoys listen on ${bind}, which other machines may be able to reach; each Envoy ` +
    "is then an open proxy to every service";
  const hint = "bind to loopback, or restrict access with a firewall";
  return [warning("config/security", ["envoy", "bind"], message, hint)];
}

const MAX_PORT = 65535;

/** A problem with one service; its path is relative to that service. */
export interface EnvoyProblem {
  /** The service's index in the input list. */
  readonly service: number;
  readonly problem: Problem;
}

/** Warns of service ports that exceed the port range once `portOffset` is added. */
export function checkListenerPorts(
  { portOffset }: EnvoySettings,
  services: readonly Pick<Service, "ports">[],
): EnvoyProblem[] {
  if (portOffset === 0) return [];
  return services.flatMap(({ ports }, service) =>
    ports.flatMap(({ number }, index) => {
      if (number + portOffset <= MAX_PORT) return [];
      const message = `port ${number} plus \`envoy.portOffset\` (${portOffset}) is ` +
        `${number + portOffset}, which is out of range; Envoys get no listener for it`;
      const hint = `use an offset of at most ${MAX_PORT - number}, or another port`;
      const found = warning("config/port-offset", ["ports", index], message, hint);
      return [{ service, problem: found }];
    })
  );
}
