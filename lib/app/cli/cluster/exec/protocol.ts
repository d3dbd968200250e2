/**
 * The settings, input and output of a credential plugin.
 * https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins
 */
import { Buffer } from "node:buffer";
import { basename, dirname, resolve } from "node:path";
import { load } from "js-yaml";
import * as z from "zod";
import { isMapping } from "../../../../base/util/is_mapping.ts";
import {
  type Credential,
  type ExecEntry,
  KubeconfigError,
  TOKEN,
} from "../../../../kubernetes/api/kubeconfig.ts";

const V1 = "client.authentication.k8s.io/v1";
const V1BETA1 = "client.authentication.k8s.io/v1beta1";

/** The extension of a cluster that its plugin gets as `config`. */
const EXTENSION = "client.authentication.k8s.io/exec";

const MODES = "expected Never, IfAvailable or Always";

const text = z.string("expected a string");

// kubectl writes null for an empty list.
const settingsSchema = z.object({
  apiVersion: z.enum([V1, V1BETA1], `expected ${V1} or ${V1BETA1}`),
  command: text.min(1, "expected a program"),
  args: z.array(text, "expected a list").nullish(),
  env: z.array(
    z.object({ name: text.min(1, "expected a name"), value: text.nullish() }, "expected a mapping"),
    "expected a list",
  ).nullish(),
  installHint: text.nullish(),
  provideClusterInfo: z.boolean("expected true or false").nullish(),
  interactiveMode: z.enum(["Never", "IfAvailable", "Always", ""], MODES).nullish(),
}, "expected a mapping").refine(
  ({ apiVersion, interactiveMode }) => apiVersion === V1BETA1 || interactiveMode,
  { path: ["interactiveMode"], error: MODES },
);

const statusSchema = z.object({
  token: text.trim().regex(TOKEN, "it has characters that no token has").nullish(),
  clientCertificateData: text.nullish(),
  clientKeyData: text.nullish(),
  expirationTimestamp: z.iso.datetime({ offset: true, error: "expected an RFC 3339 time" })
    .nullish(),
}, "expected a mapping");

/** How to run a plugin. */
export interface Invocation {
  readonly apiVersion: string;
  /** An absolute path, or a name to find in `PATH`. */
  readonly command: string;
  readonly args: readonly string[];
  /** Added to the environment of this process. */
  readonly env: Readonly<Record<string, string>>;
  /** Whether it gets standard input. */
  readonly interactive: boolean;
  readonly installHint: string | undefined;
}

export interface IssuedCredential extends Credential {
  /** Milliseconds since the epoch, or Infinity. */
  readonly expiresAt: number;
}

/** `problem` follows the plugin's name. It must not quote arguments or output, which hold secrets. */
export function pluginError(
  { command }: Pick<Invocation, "command">,
  problem: string,
): KubeconfigError {
  return new KubeconfigError(`the credential plugin ${command} ${problem}`);
}

/** Throws a {@link KubeconfigError}. */
export function invocationOf(entry: ExecEntry, hasTerminal: boolean): Invocation {
  const parsed = settingsSchema.safeParse(entry.settings);
  if (!parsed.success) {
    throw new KubeconfigError(
      `${entry.file}: the user ${entry.user} has an invalid ${describe(parsed.error, "exec")}; ` +
        "correct it, or have a current version of its tool write the kubeconfig again",
    );
  }
  const { apiVersion, command, args, env, installHint, interactiveMode } = parsed.data;
  if (interactiveMode === "Always" && !hasTerminal) {
    throw pluginError({ command }, "has `interactiveMode: Always`; run this in a terminal");
  }
  const interactive = hasTerminal && interactiveMode !== "Never";
  const cluster = parsed.data.provideClusterInfo ? clusterInfo(entry) : undefined;
  const input = { kind: "ExecCredential", apiVersion, spec: { cluster, interactive } };
  return {
    apiVersion,
    command: basename(command) === command ? command : resolve(dirname(entry.file), command),
    args: args ?? [],
    env: {
      ...Object.fromEntries((env ?? []).map(({ name, value }) => [name, value ?? ""])),
      KUBERNETES_EXEC_INFO: `${JSON.stringify(input)}\n`,
    },
    interactive,
    installHint: installHint?.trim().replace(/\s+/g, " ") || undefined,
  };
}

function clusterInfo({ cluster, ca }: ExecEntry): object {
  const extensions = [cluster["extensions"]].flat().filter(isMapping);
  return {
    "server": cluster["server"],
    "tls-server-name": cluster["tls-server-name"] || undefined,
    "certificate-authority-data": ca && Buffer.from(ca).toString("base64"),
    "proxy-url": cluster["proxy-url"] || undefined,
    "disable-compression": cluster["disable-compression"] || undefined,
    "config": extensions.find(({ name }) => name === EXTENSION)?.["extension"] ?? null,
  };
}

/** Reads the standard output of a plugin. Throws a {@link KubeconfigError}. */
export function parseCredential(output: string, invocation: Invocation): IssuedCredential {
  const refusal = (what: string): KubeconfigError =>
    pluginError(
      invocation,
      `printed ${what}; check its version and its settings in the kubeconfig`,
    );
  const reply = decode(output);
  if (!isMapping(reply) || (reply["kind"] ?? "ExecCredential") !== "ExecCredential") {
    throw refusal("no ExecCredential");
  }
  if (reply["apiVersion"] !== invocation.apiVersion) {
    throw refusal(`an apiVersion other than ${invocation.apiVersion}`);
  }
  const status = statusSchema.safeParse(reply["status"] ?? {});
  if (!status.success) throw refusal(`an invalid ${describe(status.error, "status")}`);
  const { token, clientCertificateData: cert, clientKeyData: key } = status.data;
  if (Boolean(cert) !== Boolean(key)) throw refusal("only one of a certificate and its key");
  if (!token && !cert) throw refusal("neither a token nor a certificate");
  return {
    token: token || undefined,
    cert: cert || undefined,
    key: key || undefined,
    expiresAt: expiryOf(status.data.expirationTimestamp),
  };
}

/** Go's zero time means that there is no expiry. */
function expiryOf(time: string | null | undefined): number {
  return !time || time === "0001-01-01T00:00:00Z" ? Infinity : Date.parse(time);
}

/** client-go also takes YAML. */
function decode(output: string): unknown {
  try {
    return output.trimStart().startsWith("{") ? JSON.parse(output) : load(output);
  } catch {
    return undefined; // the parser's message would quote the output
  }
}

function describe({ issues }: z.ZodError, root: string): string {
  const { path, message } = issues[0]!;
  return `\`${[root, ...path].join(".")}\`: ${message}`;
}
