/** Checks the certificates of a kubeconfig without connecting to the cluster. */
import type { TlsFiles } from "../../base/model/settings.ts";
import { checkDate } from "../../base/model/certificate_expiry.ts";
import { formatCertDate } from "../../core/net/tls/format_date.ts";
import {
  caDatesFault,
  certificatesOf,
  checkPair,
  TlsFilesError,
  type TlsMaterial,
} from "../../core/net/tls/tls_files.ts";
import { type ClusterAccess, type Credential, KubeconfigError } from "./kubeconfig.ts";

/** Stands in for file names in messages, because the PEM text may be inline. */
const FIELDS = {
  kind: "files",
  ca: "`certificate-authority`",
  cert: "`client-certificate`",
  key: "`client-key`",
} as const satisfies TlsFiles;

export function materialOf(
  { ca, cert, key }: Pick<ClusterAccess, "ca" | "cert" | "key">,
): TlsMaterial {
  return { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
}

/** Rejects with a {@link KubeconfigError} if no handshake can use the client certificate. */
export async function requireUsablePair(
  credential: Credential,
  place = "the kubeconfig",
): Promise<void> {
  try {
    await checkPair(materialOf(credential), FIELDS);
  } catch (error) {
    if (!(error instanceof TlsFilesError)) throw error;
    throw new KubeconfigError(`in ${place}, ${error.message}`, error.hint);
  }
}

/** Rejects with a {@link TlsFilesError}. */
export async function checkCertificates(access: ClusterAccess): Promise<void> {
  const material = materialOf(access);
  // As for kubectl, it need not be a CA: it may be the server's own certificate.
  if (material.ca !== undefined) certificatesOf(material.ca, FIELDS.ca);
  const fault = caDatesFault(material, Date.now());
  if (fault !== undefined) {
    throw new TlsFilesError(`${FIELDS.ca} ${fault}`, "use the cluster's current CA");
  }
  const own = await checkPair(material, FIELDS);
  if (own !== undefined && own.notAfter < Date.now()) {
    throw new TlsFilesError(
      `${FIELDS.cert} expired on ${formatCertDate(own.notAfter)}`,
      `renew it; but first ${checkDate(Date.now())}`,
    );
  }
}
