/**
 * The schemas of `--config` files and of the files that they include. Sections without checks of
 * their own are declared here.
 *
 * @module
 */
import * as z from "zod";
import type { DefaultSettings, LogSettings, WatchSettings } from "../../model/settings.ts";
import { namespaceName, serviceSchema } from "../services/schema.ts";
import { adminSchema } from "./admin.ts";
import { envoySchema } from "./envoy.ts";
import { duration, mapping, plainName, text, toModel } from "./fields.ts";
import { alertsSchema, verifySchema } from "./http_calls.ts";
import { includeSchema } from "./include.ts";
import { limitsSchema } from "./limits.ts";
import { listenSchema } from "./listen.ts";
import { peersSchema } from "./peers.ts";
import { pushSchema } from "./push.ts";
import { receiveSchema } from "./receive.ts";
import { sinksSchema } from "./sinks.ts";

/** All settings. The output has defaults applied and units converted. */
export const settingsSchema = mapping({
  instance: plainName.describe("Our name to peers. Default: the host name.").optional(),
  defaults: mapping({
    namespace: namespaceName("Namespace of services that name none.").default("default"),
    domain: z.string().regex(
      /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/,
      "must be a domain name in lower case, without a dot at the ends",
    ).describe("Domain of hosts that are made from names.").default("svc.cluster.local"),
    exportTo: z.array(text("A namespace, . for the service's own, * for all."))
      .describe("Namespaces that see a service.").default(["*"]),
  }).describe("What services get that do not say it themselves.")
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
    poll: duration("How often files are compared even without an event.", "100ms", "1h")
      .prefault("5s"),
  }).describe("How files are watched.").transform(toModel<WatchSettings>()).prefault({}),
  limits: limitsSchema,
  admin: adminSchema,
  log: mapping({
    level: z.enum(["debug", "info", "warn", "error"]).describe("Least level that is logged.")
      .default("info"),
    format: z.enum(["text", "json"]).describe("Text for people or JSON lines.").default("text"),
  }).describe("How and how much is logged.").transform(toModel<LogSettings>()).prefault({}),
  mcp: mapping({
    unknownCollection: z.enum(["empty", "error"])
      .describe("Answer to a request for a collection that is not served.").default("empty"),
  }).describe("The MCP ResourceSource.").prefault({}),
});

/** Settings as written: well-formed, but without defaults or conversions. */
export type SettingsInput = z.input<typeof settingsSchema>;

/** The top-level keys of a `--config` file other than `services`. */
export const SETTING_KEYS = Object.keys(settingsSchema.shape) as (keyof SettingsInput)[];

/** A `--config` file. Its services are validated separately, and only when they change. */
export const configFileSchema = mapping({
  ...settingsSchema.shape,
  services: z.array(z.unknown()).optional(),
});

/** An included file. Its services are validated separately. */
export const includedFileSchema = mapping({ services: z.array(z.unknown()) }, {
  elsewhere: Object.fromEntries(
    SETTING_KEYS.map((
      key,
    ) => [key, "an included file holds `services` alone; settings go into the --config file"]),
  ),
});

/** A `--config` file including its services, for editors. */
export const wholeFileSchema = mapping({
  ...settingsSchema.shape,
  services: z.array(serviceSchema).describe("The services.").optional(),
});
