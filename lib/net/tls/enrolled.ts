/** The link between TLS and enrolment, whose own modules load only where it is used. */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { TlsFiles } from "../../model/settings.ts";
import { pemBlocks } from "./pem.ts";
import { readTlsFiles } from "./tls_files.ts";

/** Starts the common name of every enrolment CA. */
export const ENROLMENT_CA_NAME = "Pinnace enrolment CA";

export interface ClientVerdict {
  /** Continues "your certificate". */
  readonly refusal?: string;
  /** The CA that must verify the certificate instead of the port's own, as PEM. */
  readonly ca?: string;
}

/** Adds enrolment and revocation to a TLS port. No method throws. */
export interface PortEnrolment {
  /** The ALPN name of the connections that go to {@link serve}, and nowhere else. */
  readonly protocol: string;
  serve(secured: TLSSocket, address: string): void;
  /** Decides on a DER certificate before its chain is verified. */
  judge(leaf: Uint8Array, secured: TLSSocket): ClientVerdict;
  /** Closes an admitted connection as soon as its certificate is refused. */
  track(secured: TLSSocket, raw: Socket): void;
}

/** Whether `pinnace join` obtained the certificate. False if the files cannot be read. */
export async function hasEnrolledCertificate(files: TlsFiles): Promise<boolean> {
  const material = await readTlsFiles(files).catch(() => undefined);
  const [leaf] = pemBlocks(material?.cert ?? "", /^CERTIFICATE$/);
  return leaf?.der.includes(ENROLMENT_CA_NAME) ?? false;
}
