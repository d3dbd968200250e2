// Package v3alpha stands in for an Envoy extension that Istio imports only to register its type.
package v3alpha
