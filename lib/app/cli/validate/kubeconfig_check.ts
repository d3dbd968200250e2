/** Checks the kubeconfig of a Kubernetes sink without connecting to the cluster. */
import { readToken } from "../../../base/util/token_file.ts";
import type { KubernetesSettings } from "../../../base/model/settings.ts";
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { checkCertificates } from "../../../kubernetes/api/certificates.ts";
import { proxyOf } from "../../../kubernetes/api/route.ts";
import { readAccess } from "../../../kubernetes/api/kubeconfig.ts";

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
  proxyOf(access);
}
