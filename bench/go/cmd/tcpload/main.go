// tcpload is the backend, the clients and the links of the tunnel benchmark.
//
//	tcpload serve ADDRESS          a backend; a connection's first byte selects what it does
//	tcpload delay ADDRESS TARGET   a relay that adds a round trip of 100 ms
//	tcpload narrow ADDRESS TARGET  a relay of 1 Mbit/s, with a round trip of 60 ms
//	tcpload ping|connect|download|upload ADDRESS DURATION
//	tcpload hold|flood|downloads|uploads ADDRESS CONNECTIONS
package main

import (
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"pinnace.example/bench/internal/report"
)

const (
	echo     = 'e'
	download = 'd'
	upload   = 'u'
	block    = 256 << 10
	oneWay   = 50 * time.Millisecond
)

var transfers = map[string][]string{
	"flood":     {"download", "upload"},
	"downloads": {"download"},
	"uploads":   {"upload"},
}

func main() {
	mode, address := os.Args[1], os.Args[2]
	switch mode {
	case "serve":
		listen(address, serve)
	case "delay":
		listen(address, func(near net.Conn) {
			far := report.Must(net.Dial("tcp", os.Args[3]))
			go delay(near, far)
			delay(far, near)
		})
	case "narrow":
		narrow(address, os.Args[3])
	case "hold", "flood", "downloads", "uploads":
		keepOpen(address, report.Must(strconv.Atoi(os.Args[3])), transfers[mode])
	default:
		measure(operation(mode, address), report.Must(time.ParseDuration(os.Args[3])))
	}
}

func listen(address string, handle func(net.Conn)) {
	listener := report.Must(net.Listen("tcp", address))
	report.Event("ready", time.Now(), nil)
	for {
		go handle(report.Must(listener.Accept()))
	}
}

func serve(conn net.Conn) {
	defer conn.Close()
	buffer := make([]byte, 128)
	_, err := conn.Read(buffer[:1])
	kind := buffer[0]
	if kind != echo {
		buffer = make([]byte, block)
	}
	for length := len(buffer); err == nil; {
		if kind != download {
			length, err = conn.Read(buffer)
		}
		if kind != upload && err == nil {
			_, err = conn.Write(buffer[:length])
		}
	}
}

func delay(from, to net.Conn) {
	type chunk struct {
		due   time.Time
		bytes []byte
	}
	queue := make(chan chunk, 8192)
	go func() {
		defer to.Close()
		for one := range queue {
			time.Sleep(time.Until(one.due))
			to.Write(one.bytes) // the other direction's read notices a failure
		}
	}()
	defer close(queue)
	buffer := make([]byte, block)
	for {
		length, err := from.Read(buffer)
		if err != nil {
			return
		}
		queue <- chunk{time.Now().Add(oneWay), slices.Clone(buffer[:length])}
	}
}

func dial(address string, kind byte) net.Conn {
	conn := report.Must(net.Dial("tcp", address))
	report.Must(conn.Write([]byte{kind}))
	return conn
}

func ping(conn net.Conn) net.Conn {
	message := make([]byte, 64)
	report.Must(conn.Write(message))
	report.Must(io.ReadFull(conn, message))
	return conn
}

// operation returns a function that makes one round trip or connection, or moves one block.
func operation(mode, address string) func() {
	buffer := make([]byte, block)
	switch mode {
	case "ping":
		conn := dial(address, echo)
		return func() { ping(conn) }
	case "connect":
		return func() { ping(dial(address, echo)).Close() }
	case "download":
		conn := dial(address, download)
		return func() { report.Must(io.ReadFull(conn, buffer)) }
	case "upload":
		conn := dial(address, upload)
		return func() { report.Must(conn.Write(buffer)) }
	}
	panic("unknown mode " + mode)
}

// measure reports the milliseconds of an operation. The first half warms up compilers and windows.
func measure(operate func(), duration time.Duration) {
	for start := time.Now(); time.Since(start) < duration/2; {
		operate()
	}
	start := time.Now()
	report.Event("warm", start, nil)
	var times []float64
	for time.Since(start) < duration/2 {
		before := time.Now()
		operate()
		times = append(times, time.Since(before).Seconds()*1000)
	}
	mean := time.Since(start).Seconds() * 1000 / float64(len(times))
	slices.Sort(times)
	report.Event("done", time.Now(), map[string]any{"count": len(times), "mean": mean, "median": times[len(times)/2]})
}

// keepOpen runs until it is killed. The connections take the modes in turn, or are idle.
func keepOpen(address string, connections int, modes []string) {
	for index := range connections {
		if len(modes) == 0 {
			defer ping(dial(address, echo)).Close()
			continue
		}
		operate := operation(modes[index%len(modes)], address)
		go func() {
			for {
				operate()
			}
		}()
	}
	report.Event("ready", time.Now(), nil)
	time.Sleep(time.Hour)
}
