# A service's `tls` key generates such rules. See "Call a provider" in ../../recipes.md.
include: [istio.yaml]
