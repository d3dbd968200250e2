/** Validates the settings of a configuration and converts them to the model. */
import type { Settings } from "../../../base/model/settings.ts";
import type { Problem } from "../problem.ts";
import { checkDefaultHealth } from "../services/normalise_health.ts";
import { checkAdmin } from "./admin.ts";
import { checkEnvoy } from "./envoy.ts";
import type { Environment } from "./expand.ts";
import { toModel } from "./fields.ts";
import { checkAlerts, checkVerify } from "./http_calls.ts";
import { checkInclude, includedFiles, includedServers } from "./include.ts";
import { checkListen } from "./listen.ts";
import { checkPeers } from "./peers.ts";
import { checkPush } from "./push.ts";
import { checkReceive } from "./receive.ts";
import { type SettingsInput, settingsSchema } from "./schema.ts";
import { checkSinks } from "./sinks.ts";
import { checkInstance, checkUnexpanded } from "./variables.ts";

/** Supplies the values of settings that are not written. */
export interface SettingsContext {
  /** The default of `instance`. */
  readonly hostName: string;
  /** The last good settings. They replace the defaults while a file cannot be loaded. */
  readonly fallback?: Settings;
}

/** The top-level key that each field of the model comes from, in stored order. */
const KEY_OF_FIELD: Readonly<Record<keyof Settings, keyof SettingsInput>> = {
  defaults: "defaults",
  include: "include",
  instance: "instance",
  listen: "listen",
  peers: "peers",
  sinks: "sinks",
  pull: "include",
  receive: "receive",
  merge: "receive",
  push: "push",
  verify: "verify",
  webhook: "alerts",
  envoy: "envoy",
  watch: "watch",
  limits: "limits",
  admin: "admin",
  adminAccess: "admin",
  log: "log",
  unknownCollection: "mcp",
};

const FIELDS = Object.keys(KEY_OF_FIELD) as (keyof Settings)[];

/** Converts written settings to the model. The input must have passed {@link checkSettings}. */
export function normaliseSettings(
  input: SettingsInput,
  { hostName, fallback }: SettingsContext,
): Settings {
  const { include = [], ...written } = input;
  const { instance = hostName, alerts, admin, mcp, receive, ...sections } = settingsSchema.parse(
    written,
  );
  const settings = toModel<Settings>(...FIELDS)({
    ...sections,
    ...admin,
    ...mcp,
    ...receive,
    instance,
    include: includedFiles(include).map(({ pattern }) => pattern),
    pull: includedServers(include),
    webhook: alerts,
  });
  if (fallback === undefined) return settings;
  // An empty `mcp` section counts as not written.
  const keys = { ...input, mcp: input.mcp?.unknownCollection };
  const missing = FIELDS.filter((field) => keys[KEY_OF_FIELD[field]] === undefined);
  const kept = Object.fromEntries(missing.map((field) => [field, fallback[field]]));
  return toModel<Settings>(...FIELDS)({ ...settings, ...kept });
}

/** Runs the checks that involve several keys or the environment. The input must match the schema. */
export function checkSettings(input: SettingsInput, environment: Environment): readonly Problem[] {
  return [
    ...checkInstance(input.instance, environment),
    ...checkDefaultHealth(input.defaults?.healthCheck, environment),
    ...checkInclude(input.include ?? [], environment, input.defaults?.namespace),
    ...checkListen(input.listen ?? [], environment),
    ...checkAdmin(input.admin, environment),
    ...checkPush(input.push),
    ...checkVerify(input.verify, environment),
    ...checkAlerts(input.alerts, environment),
    ...checkEnvoy(input.envoy),
    ...checkSinks(input.sinks ?? [], environment),
    ...checkReceive(input.receive, environment),
    ...checkPeers(input.peers),
    ...checkUnexpanded(settingsSchema, input),
  ];
}
