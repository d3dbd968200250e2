/**
 * Command-line flags of `pinnace probe`. They are validated in `options.ts`, so that other commands
 * do not load the probe's dependencies.
 */
import type { Command } from "commander";
import type { ViewKind } from "../../../core/view/client_views.ts";
import { choiceOption, collect } from "../flags.ts";

/** The protocol that the probe uses. */
export type ProbeProtocol = "mcp" | "ads" | "ads-delta";

/** The output format for resources. */
export type ProbeFormat = "text" | "names" | "yaml" | "json";

export interface ProbeFlags {
  /** Defaults to `mcp`, or to `ads` with `--as` or an xDS type. */
  readonly protocol?: ProbeProtocol;
  readonly as?: ViewKind;
  readonly resource?: readonly string[];
  readonly collection?: readonly string[];
  /** Alias of `collection`. */
  readonly type?: readonly string[];
  readonly incremental?: boolean;
  /** The NACK message, or `true` to use the default. */
  readonly nack?: string | true;
  readonly follow?: boolean;
  readonly timeout: string;
  readonly node?: string;
  readonly userAgent?: string;
  readonly metadata?: readonly string[];
  readonly header?: readonly string[];
  readonly tokenFile?: string;
  readonly tls?: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly serverName?: string;
  readonly proxy?: string;
  readonly format: ProbeFormat;
  readonly maxMessage: string;
}

/** Adds the argument and flags of `pinnace probe` to a command. */
export function addProbeOptions(command: Command): Command {
  return command
    .argument("<address>", "Server address: host:port or xds://host:port")
    .addOption(
      choiceOption(
        "--protocol <name>",
        "Protocol (default: mcp, or ads with --as or an xDS type)",
        ["mcp", "ads", "ads-delta"],
      ),
    )
    .addOption(
      choiceOption("--as <kind>", "Subscribe as this client type would", [
        "envoy",
        "grpc",
        "dubbo",
      ]),
    )
    .option(
      "--collection <name>",
      "Request only this kind, collection or type URL (repeatable)",
      collect,
    )
    .option("--type <name>", "Alias of --collection; also accepts CDS, EDS, LDS, RDS", collect)
    .option(
      "--resource <name>",
      "Request only this resource, or this target with --as grpc (repeatable)",
      collect,
    )
    .option("--incremental", "Request incremental updates (MCP only)")
    .option("--nack [reason]", "NACK the first push of each type")
    .option("--follow", "Keep the stream open and print updates")
    .option("--timeout <duration>", "Time to wait for all responses", "10s")
    .option("--node <id>", "Node ID (default: pinnace-probe, or a sidecar ID with --as dubbo)")
    .option("--user-agent <name>", "User agent name of the node (ADS only)")
    .option("--metadata <key=value>", "Node metadata (ADS only; repeatable)", collect)
    .option("--header <key=value>", "gRPC request header (repeatable)", collect)
    .option("--token-file <file>", "File with a bearer token to send in the authorization header")
    .option("--tls", "Use TLS; trusts the system CAs unless --ca is set")
    .option("--ca <file>", "CA certificates to verify the server with")
    .option("--cert <file>", "Client certificate")
    .option("--key <file>", "Private key for --cert")
    .option(
      "--server-name <name>",
      "Name to verify in the server's certificate (default: the host)",
    )
    .option("--proxy <url>", "HTTP CONNECT proxy: http://[user:password@]host:port, or env")
    .addOption(
      choiceOption("--format <format>", "Output format", ["text", "names", "yaml", "json"]).default(
        "text",
      ),
    )
    .option("--max-message <size>", "Maximum size of a received message", "64MiB")
    .description("Fetch and print resources from any MCP or ADS server");
}
