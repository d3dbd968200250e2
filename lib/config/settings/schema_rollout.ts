/**
 * The schema of `push.waves`, `push.rollback`, `verify` and `alerts`.
 *
 * @module
 */
import * as z from "zod";
import { DEFAULTS } from "./defaults.ts";
import { clientTls } from "./schema_dial.ts";
import { duration, mapping, text } from "./fields.ts";
import { path, rules } from "./schema_shared.ts";

/** The keys of `push` that are about rollouts. */
export const rolloutShape = {
  waves: mapping({
    advance: z.enum(["auto", "manual"]).meta({
      description: "manual: a change leaves a wave only by `pinnace snapshots promote`.",
      default: DEFAULTS.advance,
    }).optional(),
    hold: duration(
      "How long a wave has a change, from its last ACK on, before the next gets it.",
      DEFAULTS.hold,
      { min: "0", max: "168h" },
    ).optional(),
  }).describe("How a change goes from one wave to the next.").optional(),
  rollback: z.enum(["off", "auto"]).meta({
    description: "auto: when a peer refuses a change, its wave goes back to what it ACKed last.",
    default: "off",
  }).optional(),
};

const url = (what: string) => text(`${what} \${NAME} is an environment variable.`);
const tokenFile = path("File with a bearer token; read at each call.").optional();
const tls = clientTls.describe(
  "CA, client certificate and server name for an https:// URL, as in `sinks`.",
).optional();

const istiodSchema = mapping({
  istiod: url("URL of its monitoring port.").meta({ examples: ["http://127.0.0.1:15014"] }),
  node: text("Node id under which it dials us; * stands for any text.").meta({ default: "*" })
    .optional(),
  tokenFile,
  tls,
  every: duration("How often it is asked while nothing changes.", DEFAULTS.verifyEvery, {
    min: "1s",
    max: "24h",
  }).optional(),
  within: duration("How long a difference may last before it counts.", DEFAULTS.verifyWithin, {
    min: "500ms",
    max: "10m",
  }).optional(),
});

/** `verify`. */
export const verifySchema = z.union([istiodSchema, rules(istiodSchema)])
  .describe("An istiod, or several, asked what it holds: a difference counts as a refusal.");

/** `alerts`. */
export const alertsSchema = mapping({
  webhook: url("URL that each alert is posted to as JSON, when it begins and when it ends."),
  tokenFile,
  tls,
}).describe("Who is told of alerts, besides log, metrics and status.");
