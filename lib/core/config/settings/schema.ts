/** Schemas of `--config` files, included files, and sections without checks of their own. */
import * as z from "zod";
import type { DefaultSettings, LogSettings, WatchSettings } from "../../../base/model/settings.ts";
import { healthCheckSchema } from "../services/health_schema.ts";
import { toHealthSettings } from "../services/normalise_health.ts";
import { namespaceName, serviceSchema } from "../services/schema.ts";
import { addressRange } from "./address_range.ts";
import { adminSchema } from "./admin.ts";
import { envoySchema } from "./envoy.ts";
import { duration, mapping, PLAIN_NAME, plainName, text, toModel } from "./fields.ts";
import { alertsSchema, verifySchema } from "./http_calls.ts";
import { includeSchema } from "./include.ts";
import { limitsSchema } from "./limits.ts";
import { listenSchema } from "./listen.ts";
import { peersSchema } from "./peers.ts";
import { pushSchema } from "./push.ts";
import { receiveSchema } from "./receive.ts";
import { sinksSchema } from "./sinks.ts";
import { withExtensionKeys, withVariables } from "./traits.ts";

const domainName = z.string().regex(
  /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/,
  "must be a lower-case domain name without a leading or trailing dot",
);

/** A name with variables is validated after they are expanded. */
const instanceName = withVariables(z.string()).superRefine((name, context) => {
  if (name.includes("$")) return;
  for (const { message } of plainName.safeParse(name).error?.issues ?? []) {
    context.addIssue({ code: "custom", message });
  }
}).meta({ pattern: `${PLAIN_NAME.source}|\\$\\{` });

/** All settings. The output has defaults applied and units converted. */
export const settingsSchema = mapping({
  instance: instanceName.describe(
    "Name that identifies this instance to peers. ${NAME} expands to an environment variable. " +
      "Default: the host name.",
  ).optional(),
  defaults: mapping({
    namespace: namespaceName("Namespace of services that do not set one.").default("default"),
    domain: domainName.describe(
      "Domain suffix of the hosts that are generated from service names. " +
        "Default: svc.<clusterDomain>, or svc.cluster.local.",
    ).optional(),
    clusterDomain: domainName
      .refine((domain) => !domain.startsWith("svc."), "must be written without `svc.`")
      .describe(
        "The cluster's DNS domain, such as cluster.local. A short host in a VirtualService or " +
          "DestinationRule becomes <host>.<namespace>.svc.<clusterDomain>. " +
          "Default: <host>.<namespace>.<domain>.",
      ).optional(),
    exportTo: z.array(text("A namespace, . for the service's namespace, or * for all."))
      .describe("Namespaces in which a service is visible. Default: the mesh decides.").optional(),
    addresses: addressRange.optional(),
    healthCheck: healthCheckSchema.describe(
      "Health check of the local services. Their own `healthCheck` overrides it key by key.",
    ).optional(),
  }).describe("Default values for services.")
    .transform((defaults) => ({
      ...defaults,
      domain: defaults.domain ?? `svc.${defaults.clusterDomain ?? "cluster.local"}`,
      healthCheck: defaults.healthCheck ? toHealthSettings(defaults.healthCheck) : undefined,
    }))
    .transform(toModel<DefaultSettings>()).prefault({}),
  include: includeSchema,
  listen: listenSchema,
  peers: peersSchema,
  sinks: sinksSchema,
  receive: receiveSchema.optional(),
  push: pushSchema,
  verify: verifySchema,
  alerts: alertsSchema,
  envoy: envoySchema,
  watch: mapping({
    poll: duration(
      "Interval at which files are checked for changes, even without a file system event. " +
        "Each check covers about 2,000 files.",
      "100ms",
      "1h",
    )
      .prefault("5s"),
  }).describe("File watching.").transform(toModel<WatchSettings>()).prefault({}),
  limits: limitsSchema,
  admin: adminSchema,
  log: mapping({
    level: z.enum(["debug", "info", "warn", "error"]).describe("Minimum level to log.")
      .default("info"),
    format: z.enum(["text", "json"]).describe("Log format: human-readable text or JSON lines.")
      .default("text"),
    // Absent while it is off, so that the settings equal those that earlier releases have stored.
    connections: z.boolean().describe(
      "Logs each tunnelled connection when it ends, whatever the level. Default: false.",
    ).transform((isOn) => isOn || undefined).optional(),
  }).describe("Logging.").transform(toModel<LogSettings>()).prefault({}),
  mcp: mapping({
    unknownCollection: z.enum(["empty", "error"])
      .describe("Response to a request for a collection that is not served.").default("empty"),
  }).describe("Settings of the MCP ResourceSource.").prefault({}),
});

/** Settings as written: well-formed, but without defaults or conversions. */
export type SettingsInput = z.input<typeof settingsSchema>;

/** The top-level keys of a `--config` file other than `services`. */
export const SETTING_KEYS = Object.keys(settingsSchema.shape) as (keyof SettingsInput)[];

const ANCHORS = "; a key for anchors must start with x-";
const NO_VERSION = { version: "remove it; the format has no versions" };

/** A `--config` file. Its services are validated separately, and only when they change. */
export const configFileSchema = withExtensionKeys(mapping({
  ...settingsSchema.shape,
  services: z.array(z.unknown()).optional(),
}, {
  elsewhere: {
    ...NO_VERSION,
    exclude: 'write "!PATTERN" in `include`',
    tunnel:
      "on an edge, set `tunnel: true` in its entry of `sinks`; on a receiver, use `receive.tunnel`",
  },
  otherwise: ANCHORS,
}));

const ONLY_SERVICES =
  "an included file may contain only `services`; move settings to the --config file";

/** An included file. Its services are validated separately. */
export const includedFileSchema = withExtensionKeys(
  mapping(
    { services: z.array(z.unknown()) },
    {
      elsewhere: {
        ...Object.fromEntries(SETTING_KEYS.map((key) => [key, ONLY_SERVICES])),
        ...NO_VERSION,
      },
      otherwise: ANCHORS,
    },
  ),
);

/** A `--config` file including its services, for editors. */
export const wholeFileSchema = withExtensionKeys(mapping({
  ...settingsSchema.shape,
  services: z.array(serviceSchema).describe("Services to publish.").optional(),
}));
