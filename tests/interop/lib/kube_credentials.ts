/**
 * Generates the keys, certificates and tokens of a test Kubernetes API.
 *
 * @module
 */
import type { Pair, TempFolder } from "../../core/net/tls/certificates.ts";
import { openssl } from "../../core/net/tls/openssl.ts";

/** The user who may do everything. */
export const ADMIN = "admin";

/** One CA, which signs for the server and for clients, and the users' tokens. */
export class KubeCredentials {
  /** The CA certificate in PEM format. */
  readonly ca: string;
  readonly #folder: TempFolder;
  readonly #tokens: ReadonlyMap<string, string>;

  private constructor(folder: TempFolder, ca: string, tokens: ReadonlyMap<string, string>) {
    this.ca = ca;
    this.#folder = folder;
    this.#tokens = tokens;
  }

  /** Writes the files that {@link serverFlags} names. */
  static async create(folder: TempFolder, users: readonly string[]): Promise<KubeCredentials> {
    const ca = await issue(folder, "ca", "test-ca", [
      ...["-addext", "basicConstraints=critical,CA:TRUE", "-addext", "keyUsage=keyCertSign"],
    ]);
    await issue(folder, "server", "kube-apiserver", [
      ...signed(folder, "serverAuth"),
      ...["-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:kubernetes.default.svc"],
    ]);
    const accounts = folder.at("accounts.key");
    await openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", accounts);
    const tokens = new Map([ADMIN, ...users].map((user) => [user, crypto.randomUUID()]));
    const lines = [...tokens].map(([user, token]) =>
      `${token},${user},${user}${user === ADMIN ? ",system:masters" : ""}\n`
    );
    await folder.write("tokens.csv", lines.join(""));
    return new KubeCredentials(folder, ca.cert, tokens);
  }

  /** The flags that give kube-apiserver these credentials. */
  get serverFlags(): Readonly<Record<string, string>> {
    const at = (name: string) => this.#folder.at(name);
    return {
      "tls-cert-file": at("server.crt"),
      "tls-private-key-file": at("server.key"),
      "client-ca-file": at("ca.crt"),
      "token-auth-file": at("tokens.csv"),
      "service-account-key-file": at("accounts.key"),
      "service-account-signing-key-file": at("accounts.key"),
    };
  }

  /** Returns a user's token. The server reads tokens only at startup, so the users are fixed. */
  token(user: string): string {
    const token = this.#tokens.get(user);
    if (token === undefined) throw new Error(`${user} has no token; add the name to \`users\``);
    return token;
  }

  /** Issues a client certificate for any user name. */
  certificate(user: string): Promise<Pair> {
    return issue(this.#folder, `client-${user}`, user, signed(this.#folder, "clientAuth"));
  }
}

function signed(folder: TempFolder, usage: string): string[] {
  return [
    ...["-CA", folder.at("ca.crt"), "-CAkey", folder.at("ca.key")],
    ...["-addext", "basicConstraints=CA:FALSE", "-addext", `extendedKeyUsage=${usage}`],
  ];
}

/** Kubernetes takes the user name from the common name, which `Authority` does not let us set. */
async function issue(
  folder: TempFolder,
  file: string,
  commonName: string,
  args: readonly string[],
): Promise<Pair> {
  const [cert, key] = [folder.at(`${file}.crt`), folder.at(`${file}.key`)];
  await openssl(
    ...["req", "-x509", "-config", "/dev/null", "-subj", `/CN=${commonName}`],
    ...["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"],
    ...["-keyout", key, "-out", cert, ...args],
  );
  return { cert: await Deno.readTextFile(cert), key: await Deno.readTextFile(key) };
}
