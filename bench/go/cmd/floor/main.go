// floor writes one ready response to every client, at first and at each change, and does nothing else:
// on bare sockets (`tcp`), or as a message of grpc-go (`grpc`). Usage: floor ADDRESS RESPONSE tcp|grpc
package main

import (
	"encoding/binary"
	"net"
	"os"
	"sync/atomic"

	"google.golang.org/grpc"

	"pinnace.example/bench/internal/report"
	"pinnace.example/bench/internal/wire"
)

// changed holds the channel that is closed at the next change.
var changed atomic.Value

func main() {
	listener := report.Must(net.Listen("tcp", os.Args[1]))
	response := report.Must(os.ReadFile(os.Args[2]))
	changed.Store(make(chan struct{}))
	if os.Args[3] == "tcp" {
		go serveBare(listener, response)
	} else {
		go serveGrpc(listener, response)
	}
	report.Changes(func(int) func() {
		return func() { close(changed.Swap(make(chan struct{})).(chan struct{})) }
	})
}

// push answers the first request, and after each ACK the next change, until the client has gone.
func push(hear, say func() error) {
	for err := hear(); err == nil; {
		next := changed.Load().(chan struct{})
		if err = say(); err == nil {
			err = hear()
		}
		<-next
	}
}

func serveBare(listener net.Listener, response []byte) {
	framed := append(binary.BigEndian.AppendUint32(nil, uint32(len(response))), response...)
	for {
		socket := report.Must(listener.Accept())
		go push(
			func() error { _, err := socket.Read(make([]byte, 1)); return err },
			func() error { _, err := socket.Write(framed); return err })
	}
}

func serveGrpc(listener net.Listener, response []byte) {
	handler := func(_ any, stream grpc.ServerStream) error {
		push(func() error { return stream.RecvMsg(new([]byte)) }, func() error { return stream.SendMsg(response) })
		return nil
	}
	report.Check(grpc.NewServer(grpc.ForceServerCodecV2(wire.Codec{}), grpc.UnknownServiceHandler(handler)).Serve(listener))
}
