/** Checks the kubeconfig of a Kubernetes sink without connecting to the cluster. */
import { readToken } from "../../base/token_file.ts";
import type { KubernetesSettings, TlsFiles } from "../../model/settings.ts";
import { formatCertDate } from "../../net/tls/format_date.ts";
import { caDatesFault, checkCas, checkPair, TlsFilesError } from "../../net/tls/tls_files.ts";
import { createHttpClient } from "../../sinks/kubernetes/api/http_client.ts";
import { type ClusterAccess, readAccess } from "../../sinks/kubernetes/api/kubeconfig.ts";

/** Stands in for file names in messages, because the PEM text may be inline. */
const FIELDS = {
  kind: "files",
  ca: "`certificate-authority`",
  cert: "`client-certificate`",
  key: "`client-key`",
} as const satisfies TlsFiles;

/** Rejects with a KubeconfigError, a TlsFilesError or a TokenFileError. */
export async function checkKubeconfig(settings: KubernetesSettings, folder: string): Promise<void> {
  const access = await readAccess(settings, folder);
  if (access.tokenFile !== undefined) await readToken(access.tokenFile);
  try {
    await checkCertificates(access);
  } catch (error) {
    if (!(error instanceof TlsFilesError)) throw error;
    throw new TlsFilesError(`in the kubeconfig, ${error.message}`, error.hint);
  }
  createHttpClient(access).close();
}

async function checkCertificates({ ca, cert, key }: ClusterAccess): Promise<void> {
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
