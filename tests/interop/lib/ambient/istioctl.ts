/**
 * Stands in for `istioctl waypoint apply`, and makes the same changes with kubectl. It refuses every
 * other command, and the flags that it does not know.
 * https://github.com/istio/istio/blob/master/istioctl/pkg/waypoint/waypoint.go
 *
 * @module
 */
export const ISTIOCTL = `#!/bin/sh -e
[ "$1 $2" = "waypoint apply" ] || { echo "unknown command: $*" >&2; exit 2; }
shift 2
namespace=default
while [ $# -gt 0 ]; do
  case $1 in
    -n | --namespace) namespace=$2; shift ;;
    --enroll-namespace) enroll=yes ;;
    --overwrite) overwrite=yes ;;
    -w | --wait) wait=yes ;;
    *) echo "unknown flag: $1" >&2; exit 2 ;;
  esac
  shift
done

label=istio.io/use-waypoint
if [ "$enroll" ] && [ ! "$overwrite" ]; then
  if kubectl get namespaces --selector $label --output name | grep -qx "namespace/$namespace"; then
    echo "Warning: namespace ($namespace) already has an enrolled Waypoint."
    exit
  fi
fi

kubectl --namespace "$namespace" apply --server-side --field-manager istioctl --filename - <<END
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: waypoint }
spec:
  gatewayClassName: istio-waypoint
  listeners: [{ name: mesh, port: 15008, protocol: HBONE }]
END
if [ "$wait" ]; then
  kubectl --namespace "$namespace" wait --for=condition=Programmed --timeout=90s gateway/waypoint
fi
if [ "$enroll" ]; then
  kubectl label --overwrite namespace "$namespace" $label=waypoint
fi
`;
