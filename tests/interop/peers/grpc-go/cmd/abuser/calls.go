package main

import (
	"context"
	"fmt"
	"net"
	"strings"

	core "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"pinnace.example/interop/grpc-go/internal/raw"
)

const (
	ads        = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources"
	reflection = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"
	health     = "/grpc.health.v1.Health/Check"
	entry      = "networking.istio.io/v1/ServiceEntry"
)

var (
	node         = &core.Node{Id: "abuser"}
	listServices = []byte{7<<3 | 2, 1, '*'}
	background   = context.Background()
)

// What grpc-go does when it is told to. Each gives the error that stopped it.
var callAbuses = map[string]func(*grpc.ClientConn) error{
	"streams": func(c *grpc.ClientConn) (err error) {
		for i := 0; i < *n && err == nil; i++ {
			stream := open(c, reflection)
			stream.SendMsg(listServices)
			err = stream.RecvMsg(new([]byte))
		}
		return err
	},
	"calls": func(c *grpc.ClientConn) (err error) {
		for i := 0; i < *n && err == nil; i++ {
			err = c.Invoke(background, health, []byte{}, new([]byte))
		}
		return err
	},
	"message": func(c *grpc.ClientConn) error {
		return c.Invoke(background, health, make([]byte, *n), new([]byte))
	},
	// One value again and again is a byte each on the wire.
	"header-bomb": func(c *grpc.ClientConn) error {
		ctx := background
		for range *n {
			ctx = metadata.AppendToOutgoingContext(ctx, "x-again", strings.Repeat("a", 1000))
		}
		return c.Invoke(ctx, health, []byte{}, new([]byte))
	},
	"no-message": func(c *grpc.ClientConn) error { return end(open(c, reflection)) },
	"subscriptions": func(c *grpc.ClientConn) error {
		return ask(c, *n, func(int) []byte { return subscription(entry) })
	},
	"types": func(c *grpc.ClientConn) error {
		kinds := []string{"ServiceEntry", "Gateway", "Sidecar", "VirtualService", "WorkloadEntry", "WorkloadGroup"}
		return ask(c, *n, func(i int) []byte { return subscription("networking.istio.io/v1/" + kinds[i%len(kinds)]) })
	},
	"names": func(c *grpc.ClientConn) error {
		names := make([]string, *n)
		for i := range names {
			names[i] = fmt.Sprintf("default/name-%d", i)
		}
		return ask(c, 1, func(int) []byte { return subscription(entry, names...) })
	},
}

func withChannel(run func(*grpc.ClientConn) error) string {
	channel := must(grpc.NewClient("passthrough:///"+*address,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return dial(), nil }),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(raw.Codec{}))))
	defer channel.Close()
	told := status.Convert(run(channel))
	return fmt.Sprintf("%v: %s", told.Code(), told.Message())
}

func open(c *grpc.ClientConn, method string) grpc.ClientStream {
	return must(c.NewStream(background, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method))
}

func subscription(typeURL string, names ...string) []byte {
	return must(proto.Marshal(&discovery.DiscoveryRequest{Node: node, TypeUrl: typeURL, ResourceNames: names}))
}

// ask sends requests on ADS, takes all responses and answers none.
func ask(c *grpc.ClientConn, count int, request func(int) []byte) error {
	stream := open(c, ads)
	go func() {
		for i := 0; i < count && stream.SendMsg(request(i)) == nil; i++ {
		}
	}()
	return end(stream)
}

func end(stream grpc.ClientStream) (err error) {
	for err == nil {
		err = stream.RecvMsg(new([]byte))
	}
	return err
}
