/** The `sinks` section: MCP ResourceSinks, and the entries of other registered kinds. */
import * as z from "zod";
import type { McpSinkSettings, SinkSettings } from "../../../base/model/settings.ts";
import type { Path } from "../../../base/util/value_path.ts";
import { type Problem, problem, warning } from "../problem.ts";
import { addressPath, checkAddress, longForm } from "./checks.ts";
import { checkDial, dialKeys } from "./dial.ts";
import type { Environment } from "./expand.ts";
import {
  address,
  collections,
  duration,
  mapping,
  orEmpty,
  shorthand,
  toModel,
  wave,
} from "./fields.ts";
import { Kinds } from "./kinds.ts";
import { PLAINTEXT_SINK } from "./path_mistakes.ts";
import { clientTls } from "./tls.ts";
import { checkSinkTunnel, sinkTunnel } from "./tunnel.ts";

const sinkName = z.string()
  .regex(
    /^[A-Za-z0-9](?:[\w.:-]*[A-Za-z0-9])?$/,
    "must be letters and digits, with -, _, . or : in between",
  )
  .max(128, "must be at most 128 characters long");

export const sinkKinds: Kinds<SinkSettings> = new Kinds({
  builtInKey: "address",
  hints: {
    tunnel: "a tunnel ends at a Pinnace receiver: run one with `receive.tunnel` in the cluster, " +
      "and set `tunnel` on a sink with its `address`",
  },
  keys: (kind) => ({
    name: sinkName.describe("Unique name in logs, metrics and status.").default(kind),
    wave: wave.default(1),
  }),
  toEntry: (kind, entry) => ({ kind, ...entry }) as SinkSettings,
});

/** Before an address, this allows a token without TLS. It is no part of the sink's name. */
const PLAINTEXT_SCHEME = /^http:\/\//i;

const longSink = mapping(
  {
    name: sinkName.describe("Unique name in logs, metrics and status. Default: the address.")
      .optional(),
    address: address(
      "Address of the sink. Each IP address that the host resolves to gets its own stream. " +
        "Start it with http:// to send a token to another machine without TLS.",
    ),
    ...dialKeys,
    tls: clientTls(
      dialKeys.tls.unwrap().in.description!,
      (value) => value === false ? `for plaintext, ${PLAINTEXT_SINK}` : undefined,
    ).optional(),
    heartbeat: duration("Idle time after which a stream is sent a keepalive.", "100ms", "1h")
      .prefault("30s"),
    collections: collections("MCP collections that the sink may receive. Empty means all."),
    wave: wave.default(1),
    tunnel: sinkTunnel.optional(),
  },
  { neighbours: () => sinkKinds.sections },
).transform(({ name, ...sink }) => {
  const address = sink.address.replace(PLAINTEXT_SCHEME, "");
  return { name: name ?? address, ...sink, address };
})
  .transform(toModel<McpSinkSettings>());

const mcpSinkSchema = shorthand(
  address("Address of the sink, which is also its name."),
  "address",
  longSink,
);

type McpSinkInput = z.input<typeof mcpSinkSchema>;

/** Validates the MCP sink entry at `path`. */
function checkMcpSink(entry: McpSinkInput, path: Path, environment: Environment): Problem[] {
  const form = typeof entry === "string" && !entry.includes(":") && sinkKinds.formOf(entry);
  if (form) {
    const message = `${entry} is read as an address, but it has no port`;
    return [problem("config/value", path, message, `write ${form}`)];
  }
  const sink = mcpSinkSchema.parse(entry);
  const written = longForm(entry);
  if (/^https:\/\//i.test(written.address)) {
    const hint = "remove https:// and set `tls: true`, or write http:// for plaintext";
    return [
      problem("config/value", addressPath(entry, path), "the address starts with https://", hint),
    ];
  }
  const allowsPlaintext = PLAINTEXT_SCHEME.test(written.address);
  if (allowsPlaintext && sink.tls !== undefined) {
    const message = "the address starts with http://, but `tls` is set";
    return [problem("config/value", addressPath(entry, path), message, "remove http://")];
  }
  return [
    ...checkAddress(sink.address, addressPath(entry, path), environment, { anyPort: false }),
    ...checkDial(written, { ...sink, allowsPlaintext }, path, environment),
    ...checkSinkTunnel(sink, [...path, "tunnel"]),
  ];
}

const entrySchema = sinkKinds.entrySchema(mcpSinkSchema.options);

export const sinksSchema = orEmpty(
  z.array(entrySchema as z.ZodType<SinkSettings, McpSinkInput>)
    .describe("Destinations that changes are pushed to."),
);

/** Validates each entry, rejects duplicate names and warns of duplicate addresses. */
export function checkSinks(sinks: readonly McpSinkInput[], environment: Environment): Problem[] {
  const problems: Problem[] = [];
  const names = new Map<string, number>();
  const addresses = new Map<string | undefined, number>();
  sinks.forEach((input, index) => {
    const sink: SinkSettings = sinkKinds.parse(input) ?? mcpSinkSchema.parse(input);
    const path = ["sinks", index];
    if (sink.kind === undefined) problems.push(...checkMcpSink(input, path, environment));
    else problems.push(...sinkKinds.check(sink, path, environment));
    const sameName = names.get(sink.name);
    const sameAddress = addresses.get(sink.address);
    if (sameName !== undefined) {
      const message = `duplicate sink name ${sink.name} in items ${sameName + 1} and ${index + 1}`;
      problems.push(
        problem("config/duplicate", path, message, "set a different `name` for one of them"),
      );
    } else if (sameAddress !== undefined) {
      const message = `sinks ${sameAddress + 1} and ${index + 1} have the same address`;
      problems.push(warning("config/duplicate", path, message));
    }
    names.set(sink.name, index);
    if (sink.address !== undefined) addresses.set(sink.address, index);
  });
  return problems;
}
