/**
 * Certificates and tokens for the chaos tests, in a temporary directory.
 *
 * @module
 */
import { Authority, TempFolder } from "../core/net/tls/certificates.ts";

/** The holders of certificates from the trusted CA, with their SANs in OpenSSL syntax. */
const SUBJECTS = {
  receiver: "IP:127.0.0.1",
  "edge-1": "URI:spiffe://example.org/edge-1",
  "edge-2": "URI:spiffe://example.org/edge-2",
  visitor: "URI:spiffe://example.org/visitor",
  "hostile-1": "URI:spiffe://example.org/hostile-1",
  "hostile-2": "URI:spiffe://example.org/hostile-2",
  "hostile-3": "URI:spiffe://example.org/hostile-3",
  "hostile-4": "DNS:hostile-4.example.org",
} as const;

/** A set of certificates and tokens. Disposing it deletes the files. */
export class TestCredentials implements AsyncDisposable {
  readonly #folder: TempFolder;

  private constructor(folder: TempFolder) {
    this.#folder = folder;
  }

  /** Issues all certificates and tokens. */
  static async create(): Promise<TestCredentials> {
    const papers = new TestCredentials(await TempFolder.create());
    const trustedCa = await Authority.create("ours");
    const untrustedCa = await Authority.create("other");
    for (const [name, names] of Object.entries(SUBJECTS)) {
      await papers.#write(name, { ...await trustedCa.issue({ names }), ca: trustedCa.cert });
    }
    // This client trusts the receiver and has an edge's name, but its CA is untrusted.
    const strange = await untrustedCa.issue({ names: SUBJECTS["edge-1"] });
    await papers.#write("strange", { ...strange, ca: trustedCa.cert });
    for (const edge of [1, 2] as const) {
      await Deno.writeTextFile(papers.tokenOf(edge), crypto.randomUUID());
    }
    return papers;
  }

  /** Returns a directory that contains `tls.crt`, `tls.key` and `ca.crt`. */
  folderOf(name: keyof typeof SUBJECTS | "strange"): string {
    return this.#folder.at(name);
  }

  /** Returns the path of an edge's token file. */
  tokenOf(edge: 1 | 2): string {
    return this.#folder.at(`edge-${edge}.token`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#folder[Symbol.asyncDispose]();
  }

  async #write(name: string, { cert, key, ca }: { cert: string; key: string; ca: string }) {
    const folder = this.#folder.at(name);
    await Deno.mkdir(folder);
    await Deno.writeTextFile(`${folder}/tls.crt`, cert);
    await Deno.writeTextFile(`${folder}/tls.key`, key);
    await Deno.writeTextFile(`${folder}/ca.crt`, ca);
  }
}
