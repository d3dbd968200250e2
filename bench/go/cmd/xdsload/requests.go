package main

import (
	"fmt"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	"pinnace.example/bench/internal/wire"
)

const ads = "/envoy.service.discovery.v3.AggregatedDiscoveryService/"
const mcp = "/istio.mcp.v1alpha1.ResourceSource/EstablishResourceStream"

// A protocol, by the numbers of the fields that a client needs; 0: there is no such field.
type protocol struct {
	method                                              string
	node, typeURL, nonce, version, incremental, answers protowire.Number
}

var protocols = map[string]protocol{
	"sotw":            {method: ads + "StreamAggregatedResources", node: 2, typeURL: 4, nonce: 5, version: 1, answers: 2},
	"delta":           {method: ads + "DeltaAggregatedResources", node: 1, typeURL: 2, nonce: 6, answers: 2},
	"mcp":             {method: mcp, node: 1, typeURL: 2, nonce: 4, answers: 3},
	"mcp-incremental": {method: mcp, node: 1, typeURL: 2, nonce: 4, incremental: 6, answers: 3},
}

// request is the first of a stream, or the ACK of `last`. State of the world repeats its names in each.
func (p protocol) request(stream int, names []byte, last *wire.Head) mem.BufferSlice {
	var before []byte
	if last == nil || p.method == mcp {
		before = wire.Field(before, p.node, p.nodeOf(stream))
	}
	after := wire.Field(nil, p.typeURL, *typeURL)
	if last != nil {
		after = wire.Field(after, p.nonce, last.Nonce)
		if p.version == 0 {
			names = nil
		} else {
			before = wire.Field(before, p.version, last.Version)
		}
	}
	if p.incremental != 0 {
		after = append(protowire.AppendTag(after, p.incremental, protowire.VarintType), 1)
	}
	return mem.BufferSlice{mem.SliceBuffer(before), mem.SliceBuffer(names), mem.SliceBuffer(after)}
}

// nodeOf is a client of the user agent given, or else what an istiod says to its configuration source.
func (p protocol) nodeOf(stream int) string {
	node := wire.Field(nil, 1, fmt.Sprintf("sidecar~127.0.0.1~load-%d.edge~edge.svc.cluster.local", stream))
	if p.method == mcp {
		return string(node)
	}
	if *agent != "" {
		return string(wire.Field(node, 6, *agent))
	}
	entry := wire.Field(wire.Field(nil, 1, "GENERATOR"), 2, string(wire.Field(nil, 3, "api")))
	return string(wire.Field(node, 3, string(wire.Field(nil, 1, string(entry)))))
}
