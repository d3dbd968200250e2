// go-control-plane serves the resources of a recorded DiscoveryResponse from one of that library's
// caches, and changes one of them on request. Usage: go-control-plane ADDRESS RESPONSE snapshot|linear [FLAGS]
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"strconv"

	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	endpoint "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"github.com/envoyproxy/go-control-plane/pkg/cache/types"
	"github.com/envoyproxy/go-control-plane/pkg/cache/v3"
	"github.com/envoyproxy/go-control-plane/pkg/resource/v3"
	"github.com/envoyproxy/go-control-plane/pkg/server/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"
	mcp "istio.io/api/mcp/v1alpha1"

	"pinnace.example/bench/internal/report"
)

var (
	change    = flag.String("change", "", "name of the resource to change; default: the last")
	tlsFolder = flag.String("tls", "", "folder with tls.crt, tls.key and ca.crt, for mutual TLS")
)

// anyType is the library's own snapshot, which knows Envoy's types alone, under any type URL.
type anyType struct{ *cache.Snapshot }

const slot = resource.EndpointType

func (s anyType) GetVersion(string) string               { return s.Snapshot.GetVersion(slot) }
func (s anyType) GetVersionMap(string) map[string]string { return s.Snapshot.GetVersionMap(slot) }
func (s anyType) GetResources(string) map[string]types.Resource {
	return s.Snapshot.GetResources(slot)
}
func (s anyType) GetResourcesAndTTL(string) map[string]types.ResourceWithTTL {
	return s.Snapshot.GetResourcesAndTTL(slot)
}

// oneGroup has all clients share a snapshot.
type oneGroup struct{}

func (oneGroup) ID(*core.Node) string { return "" }

func main() {
	typeURL, resources, last := read(os.Args[2])
	report.Check(flag.CommandLine.Parse(os.Args[4:]))
	if *change != "" {
		last = *change
	}
	original := resources[last]
	if os.Args[3] == "linear" {
		linear := cache.NewLinearCache(typeURL, cache.WithInitialResources(resources))
		serve(linear, func(revision int) func() {
			next := revised(original, revision)
			return func() { report.Check(linear.UpdateResource(last, next)) }
		})
		return
	}
	items := map[string]types.ResourceWithTTL{}
	for name, one := range resources {
		items[name] = types.ResourceWithTTL{Resource: one}
	}
	snapshots := cache.NewSnapshotCache(false, oneGroup{}, nil)
	prepare := func(revision int) func() {
		items[last] = types.ResourceWithTTL{Resource: revised(original, revision)}
		next := anyType{&cache.Snapshot{}}
		next.Resources[types.Endpoint] = cache.Resources{Version: strconv.Itoa(revision), Items: maps.Clone(items)}
		return func() { report.Check(snapshots.SetSnapshot(context.Background(), "", next)) }
	}
	prepare(0)()
	serve(snapshots, prepare)
}

func serve(from cache.Cache, prepare func(revision int) func()) {
	listener := report.Must(net.Listen("tcp", os.Args[1]))
	grpcServer := grpc.NewServer(serverOptions()...)
	discovery.RegisterAggregatedDiscoveryServiceServer(grpcServer, server.NewServer(context.Background(), from, nil))
	go func() { report.Check(grpcServer.Serve(listener)) }()
	report.Changes(prepare)
}

func serverOptions() []grpc.ServerOption {
	if *tlsFolder == "" {
		return nil
	}
	pair := report.Must(tls.LoadX509KeyPair(*tlsFolder+"/tls.crt", *tlsFolder+"/tls.key"))
	config := &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	config.ClientCAs.AppendCertsFromPEM(report.Must(os.ReadFile(*tlsFolder + "/ca.crt")))
	return []grpc.ServerOption{grpc.Creds(credentials.NewTLS(config))}
}

func read(path string) (typeURL string, resources map[string]types.Resource, last string) {
	var response discovery.DiscoveryResponse
	report.Check(proto.Unmarshal(report.Must(os.ReadFile(path)), &response))
	resources = map[string]types.Resource{}
	for _, packed := range response.Resources {
		one := report.Must(packed.UnmarshalNew())
		last = cache.GetResourceName(one)
		if entry, ok := one.(*mcp.Resource); ok {
			last = entry.Metadata.Name
		}
		resources[last] = one
	}
	return response.TypeUrl, resources, last
}

func revised(original types.Resource, revision int) types.Resource {
	next := proto.Clone(original)
	switch one := next.(type) {
	case *mcp.Resource:
		one.Metadata.Version = fmt.Sprintf("%016x", revision)
	case *endpoint.ClusterLoadAssignment:
		one.Endpoints[0].LbEndpoints[0].GetEndpoint().Address.GetSocketAddress().Address = fmt.Sprintf("192.0.2.%d", revision)
	}
	return next
}
