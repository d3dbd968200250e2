/** The chart's values for a new set-up. */
import { load } from "js-yaml";
import { errorMessage } from "../../../../base/util/error_message.ts";
import { isMapping } from "../../../../base/util/is_mapping.ts";
import { SetupError } from "../../certs/setup_error.ts";
import { RECEIVE_PORT } from "../defaults.ts";
import type { ClusterRequest } from "./request.ts";
import { readExisting, STATUS_SECRET, TLS_SECRET } from "./secrets.ts";

/** The folder at which the chart mounts {@link TLS_SECRET}. */
const TLS_MOUNT = "/var/run/secrets/pinnace/tls";

/** Strings are quoted, because Helm reads YAML 1.1, in which `no` and `1.10` are not strings. */
export function valuesText({ image, namespaces, port, serviceRanges }: ClusterRequest): string {
  const imageKeys = Object.entries(image).map(([key, value]) => `${key}: "${value}"`);
  const ranges = serviceRanges.length === 0
    ? "# receive: { serviceRanges: [10.96.0.0/12] }"
    : `receive: { serviceRanges: ${JSON.stringify(serviceRanges)} }`;
  return `# Values of the chart pinnace-receiver. Keep every setting here, and apply a change by repeating
# \`helm upgrade\` with this file. That command discards values that were given with --set.
image: { ${imageKeys.join(", ")} }
service:
  type: LoadBalancer
  port: ${port}
  # The AWS Load Balancer Controller gives the Service a public address only with this annotation.
  # annotations: { service.beta.kubernetes.io/aws-load-balancer-scheme: internet-facing }
namespaces: ${JSON.stringify(namespaces)} # for the sites' services
readIstioLease: true # a ClusterRole to list one Lease, which shows whether the mesh has ambient mode
tunnel:
  enabled: false # true carries traffic to sites behind NAT
enrol: { enabled: true }
liveness: replica
tls: { existingSecret: ${TLS_SECRET} }
statusPage: { existingSecret: ${STATUS_SECRET} }
config:
  # Sites may have no endpoints among the cluster's Service IPs.
  ${ranges}
  # Encrypts the status page and the metrics.
  admin:
    tls:
      cert: ${TLS_MOUNT}/tls.crt
      key: ${TLS_MOUNT}/tls.key
`;
}

/** Throws if an existing file lacks something that was asked for. Other edits are the user's. */
export async function checkValues(path: string, request: ClusterRequest): Promise<void> {
  const values = parseValues(path, await readExisting(path));
  const expected = {
    ...Object.fromEntries(Object.entries(request.image).map(([key, one]) => [`image.${key}`, one])),
    ...(request.port !== RECEIVE_PORT && { "service.port": request.port }),
    // The chart takes an empty list for all namespaces.
    ...(itemsAt(values, "namespaces").length > 0 && { namespaces: request.namespaces }),
    "config.receive.serviceRanges": request.serviceRanges,
    "tls.existingSecret": TLS_SECRET,
  };
  const missing = Object.entries(expected).flatMap(([key, wanted]) => {
    const absent = [wanted].flat().filter((one) => !itemsAt(values, key).includes(one));
    return absent.map((one) => `${one} in \`${key}\``);
  });
  if (missing.length === 0) return;
  throw new SetupError(`${path} already exists, and lacks ${missing.join(", ")}`, [
    "edit the file, and run this again; nothing was changed",
    "for another receiver, choose another folder with --dir",
  ]);
}

function parseValues(path: string, text: string): unknown {
  try {
    return load(text);
  } catch (error) {
    const [reason] = errorMessage(error).split("\n");
    throw new SetupError(`${path} is not valid YAML: ${reason}`, "correct or remove the file");
  }
}

/** Returns the value at a dotted key, as a list. */
function itemsAt(values: unknown, key: string): unknown[] {
  let value = values;
  for (const part of key.split(".")) value = isMapping(value) ? value[part] : undefined;
  return [value ?? []].flat();
}
