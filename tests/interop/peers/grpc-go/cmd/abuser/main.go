// Command abuser goes beyond one limit of a server, with grpc-go or with the framer of x/net/http2,
// and reports what it was told.
package main

import (
	"flag"
	"fmt"
	"net"
	"time"

	"pinnace.example/interop/grpc-go/internal/report"
)

var (
	address = flag.String("address", "", "host:port of the server")
	from    = flag.String("from", "127.0.0.2", "address to dial from")
	abuse   = flag.String("abuse", "", "what to do")
	n       = flag.Int("n", 1, "how many, or how large")
	again   = flag.Duration("again", 0, "do it again and again for so long")
)

func dial() net.Conn {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(*from)}}
	return must(dialer.Dial("tcp", *address))
}

func must[T any](value T, err error) T {
	if err != nil {
		report.Fail(err)
	}
	return value
}

func main() {
	flag.Parse()
	run := frameAbuses[*abuse]
	if call, ok := callAbuses[*abuse]; ok {
		run = func() string { return withChannel(call) }
	}
	if run == nil {
		report.Fail(fmt.Errorf("no such abuse: %q", *abuse))
	}
	began := time.Now()
	told := run()
	for time.Since(began) < *again {
		run()
	}
	report.Event(map[string]any{"event": "done", "told": told, "ms": time.Since(began).Milliseconds()})
}
