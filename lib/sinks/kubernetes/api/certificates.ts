/** Checks the certificates of a kubeconfig without connecting to the cluster. */
import type { TlsFiles } from "../../../model/settings.ts";
import { formatCertDate } from "../../../net/tls/format_date.ts";
import { caDatesFault, checkCas, checkPair, TlsFilesError } from "../../../net/tls/tls_files.ts";
import type { ClusterAccess } from "./kubeconfig.ts";

/** Stands in for file names in messages, because the PEM text may be inline. */
const FIELDS = {
  kind: "files",
  ca: "`certificate-authority`",
  cert: "`client-certificate`",
  key: "`client-key`",
} as const satisfies TlsFiles;

/** Rejects with a {@link TlsFilesError}. */
export async function checkCertificates({ ca, cert, key }: ClusterAccess): Promise<void> {
  const material = { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
  await checkCas(material, FIELDS);
  const fault = caDatesFault(material, Date.now());
  if (fault !== undefined) {
    throw new TlsFilesError(`${FIELDS.ca} ${fault}`, "use the cluster's current CA");
  }
  const own = await checkPair(material, FIELDS);
  if (own !== undefined && own.notAfter < Date.now()) {
    throw new TlsFilesError(
      `${FIELDS.cert} expired on ${formatCertDate(own.notAfter)}`,
      "renew it",
    );
  }
}
