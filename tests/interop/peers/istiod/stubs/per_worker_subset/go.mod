module github.com/envoyproxy/go-control-plane/contrib/envoy/extensions/load_balancing_policies/per_worker_subset/v3alpha

go 1.27.0
