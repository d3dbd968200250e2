# A service's `tls` key generates such rules. See "Call a provider" in ../../changes.md.
include: [istio.yaml]
