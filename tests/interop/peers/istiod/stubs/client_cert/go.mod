module github.com/envoyproxy/go-control-plane/contrib/envoy/extensions/filters/http/client_cert/v3alpha

go 1.27.0
