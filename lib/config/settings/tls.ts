/**
 * The `tls` key of servers and clients.
 *
 * @module
 */
import * as z from "zod";
import type { ClientTlsSettings, TlsFiles } from "../../model/settings.ts";
import { type Path, type Problem, problem } from "../problem.ts";
import { checkPath } from "./checks.ts";
import type { Environment } from "./expand.ts";
import { mapping, path } from "./fields.ts";

type FilePaths = { readonly [K in "cert" | "key" | "ca"]?: string | undefined };

function toFiles(input: string | FilePaths): TlsFiles {
  if (typeof input === "string") return { kind: "folder", folder: input };
  const { cert, key, ca } = input;
  return { kind: "files", ...(cert && { cert }), ...(key && { key }), ...(ca && { ca }) };
}

/** The `tls` key of a listener. */
export const serverTls = z.union([
  path("Folder with tls.crt, tls.key and, for client certificates, ca.crt."),
  mapping({
    cert: path("Certificate, with those above it, as PEM."),
    key: path("Its private key, as PEM."),
    ca: path("Whose client certificates count, as PEM. Default: none is asked for.").optional(),
  }),
]).describe("TLS: a folder, or each file by its own path. Default: plaintext.").transform(toFiles);

/** The `tls` key of a client. */
export const clientTls = (description: string) =>
  z.union([
    path("Folder: ca.crt, if there, says whom to trust; tls.crt and tls.key are shown, if there."),
    z.literal(true).describe("Trust the system's CAs."),
    mapping({
      folder: path("Folder with the files, instead of `ca`, `cert` and `key`.").optional(),
      ca: path("Whom to trust, as PEM. Default: the system's CAs.").optional(),
      cert: path("Certificate that is shown, as PEM; only with `key`.").optional(),
      key: path("Its private key, as PEM; only with `cert`.").optional(),
      serverName: z.string().max(253, "must be at most 253 characters long")
        .regex(/^[A-Za-z0-9_](?:[\w.:-]*[A-Za-z0-9])?$/, "must be a host name or IP address")
        .describe("Name that the server's certificate must have. Default: the host dialled.")
        .optional(),
    }),
  ]).describe(description).transform((input): ClientTlsSettings => {
    if (typeof input !== "object") return { files: toFiles(input === true ? {} : input) };
    const { folder, serverName } = input;
    return { files: toFiles(folder ?? input), ...(serverName && { serverName }) };
  });

/** Validates the paths in a server's `tls` key. */
export function checkTlsFiles(
  tls: string | FilePaths | undefined,
  path: Path,
  environment: Environment,
): Problem[] {
  if (typeof tls !== "object") return checkPath(tls, path, environment);
  return (["cert", "key", "ca"] as const).flatMap((key) =>
    checkPath(tls[key], [...path, key], environment)
  );
}

/** Validates a client's `tls` key. */
export function checkClientTls(
  tls: z.input<ReturnType<typeof clientTls>> | undefined,
  path: Path,
  environment: Environment,
): Problem[] {
  if (tls === true) return [];
  if (typeof tls !== "object") return checkTlsFiles(tls, path, environment);
  const { folder, ...files } = tls;
  const problems = checkTlsFiles(files, path, environment);
  const written = (["ca", "cert", "key"] as const).filter((key) => files[key] !== undefined);
  if (folder !== undefined) {
    problems.push(...checkPath(folder, [...path, "folder"], environment));
    if (written.length > 0) {
      const message = `\`${written[0]}\` stands beside \`folder\`, which holds it already`;
      const hint = "give the folder, or the files one by one";
      problems.push(problem("config/value", [...path, written[0]!], message, hint));
    }
  } else if (written.includes("cert") !== written.includes("key")) {
    const [there, missing] = written.includes("cert") ? ["cert", "key"] : ["key", "cert"];
    const message = `\`${there}\` stands without \`${missing}\``;
    const hint = `give \`${missing}\` as well, or neither to show no certificate`;
    problems.push(problem("config/value", [...path, there], message, hint));
  }
  return problems;
}
