// bench-source is the MCP source of Istio 1.5.10 as a rival in bench/: it serves the resources of a
// recorded response, and changes one for each line of standard input. Usage: bench-source ADDRESS RESPONSE
package main

import (
	"bufio"
	"fmt"
	"io/ioutil"
	"net"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	mcp "istio.io/api/mcp/v1alpha1"
	"istio.io/istio/pkg/mcp/rate"
	"istio.io/istio/pkg/mcp/server"
	"istio.io/istio/pkg/mcp/snapshot"
	"istio.io/istio/pkg/mcp/source"

	"pinnace.example/interop/istio15/internal/sinkpeer"
)

// silent counts nothing, so that the library pays for no metrics.
type silent struct{}

func (silent) Close() error                                { return nil }
func (silent) RecordSendError(error, codes.Code)           {}
func (silent) RecordRecvError(error, codes.Code)           {}
func (silent) RecordRequestSize(string, int64, int)        {}
func (silent) RecordRequestAck(string, int64)              {}
func (silent) RecordRequestNack(string, int64, codes.Code) {}
func (silent) SetStreamCount(int64)                        {}
func (silent) RecordStreamCreateSuccess()                  {}

func check(err error) {
	if err != nil {
		sinkpeer.Fail(err)
	}
}

// revised is the recorded collection with another version of its first resource.
func revised(recorded *mcp.Resources, revision int) snapshot.Snapshot {
	metadata := *recorded.Resources[0].Metadata
	metadata.Version = fmt.Sprintf("%016x", revision)
	resources := []*mcp.Resource{{Metadata: &metadata, Body: recorded.Resources[0].Body}}
	for i := 1; i < len(recorded.Resources); i++ {
		resources = append(resources, &recorded.Resources[i])
	}
	builder := snapshot.NewInMemoryBuilder()
	builder.Set(recorded.Collection, metadata.Version, resources)
	return builder.Build()
}

func main() {
	sinkpeer.QuietLog()
	bytes, err := ioutil.ReadFile(os.Args[2])
	check(err)
	recorded := &mcp.Resources{}
	check(recorded.Unmarshal(bytes))
	cache := snapshot.New(func(string, *mcp.SinkNode) string { return "all" })
	cache.SetSnapshot("all", revised(recorded, 0))
	listener, err := net.Listen("tcp", os.Args[1])
	check(err)
	grpcServer := grpc.NewServer()
	mcp.RegisterResourceSourceServer(grpcServer, source.NewServer(&source.Options{
		Watcher:            cache,
		CollectionsOptions: []source.CollectionOptions{{Name: recorded.Collection, Incremental: true}},
		Reporter:           silent{},
		ConnRateLimiter:    rate.NewRateLimiter(time.Microsecond, 1000),
	}, &source.ServerOptions{AuthChecker: server.NewAllowAllChecker()}))
	go func() { check(grpcServer.Serve(listener)) }()
	sinkpeer.Report(map[string]interface{}{"event": "ready"})
	lines := bufio.NewScanner(os.Stdin)
	for revision := 1; lines.Scan(); revision++ {
		next := revised(recorded, revision)
		at := time.Now()
		cache.SetSnapshot("all", next)
		sinkpeer.Report(map[string]interface{}{"event": "published", "at": float64(at.UnixNano()) / 1e6})
	}
}
