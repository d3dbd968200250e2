package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	discovery "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/proto"
)

// What no gRPC library would do. Each gives what the server said.
var frameAbuses = map[string]func() string{
	"connections": func() string {
		for range *n {
			c := greet()
			defer c.Close()
			c.open(1, reflection)
			c.request(1, listServices)
			if told := c.until(http2.FrameData); told != "OK" {
				return told
			}
		}
		return "OK"
	},
	"no-preface": func() string {
		var last connection
		for range *n {
			last = connect()
			defer last.Close()
		}
		return last.until(http2.FrameGoAway)
	},
	"no-http-request": func() string {
		first := dial()
		defer first.Close()
		for range *n - 1 {
			defer dial().Close()
		}
		answer := must(http.ReadResponse(bufio.NewReader(first), nil))
		return fmt.Sprintf("%s: %s", answer.Status, must(io.ReadAll(answer.Body)))
	},
	"no-stream": flood(func(connection, uint32) error { return nil }),
	"resets": flood(func(c connection, i uint32) error {
		c.open(2*i+1, reflection)
		return c.WriteRSTStream(2*i+1, http2.ErrCodeCancel)
	}),
	"settings": flood(func(c connection, _ uint32) error { return c.WriteSettings() }),
	"pings":    flood(func(c connection, _ uint32) error { return c.WritePing(false, [8]byte{}) }),
	"priorities": flood(func(c connection, _ uint32) error {
		return c.WritePriority(1, http2.PriorityParam{})
	}),
	"continuations": flood(func(c connection, i uint32) error {
		if i == 0 {
			c.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block(reflection)})
		}
		return c.WriteContinuation(1, false, nil)
	}),
	"header-block": flood(func(c connection, _ uint32) error {
		return c.open(1, reflection, "x-large", strings.Repeat("~", 12000))
	}),
	"window-updates": func() string {
		c := greet()
		defer c.Close()
		c.open(1, reflection)
		c.request(1, listServices)
		var all bytes.Buffer
		framer := http2.NewFramer(&all, nil)
		for range *n {
			framer.WriteWindowUpdate(0, 1)
		}
		c.Write(all.Bytes())
		c.WritePing(false, [8]byte{})
		return c.until(http2.FramePing)
	},
	"no-window": func() string {
		c := greet(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 0})
		defer c.Close()
		c.open(1, ads)
		c.request(1, must(proto.Marshal(&discovery.DiscoveryRequest{Node: node, TypeUrl: entry})))
		return c.until(http2.FrameGoAway)
	},
}

type connection struct {
	net.Conn
	*http2.Framer
}

func connect() connection {
	conn := dial()
	return connection{conn, http2.NewFramer(conn, conn)}
}

// Errors of writes are left aside everywhere: what is read says how the connection ended.
func greet(settings ...http2.Setting) connection {
	c := connect()
	c.Write([]byte(http2.ClientPreface))
	c.WriteSettings(settings...)
	return c
}

func flood(write func(c connection, i uint32) error) func() string {
	return func() string {
		c := greet()
		defer c.Close()
		go func() {
			for i := 0; i < *n && write(c, uint32(i)) == nil; i++ {
			}
		}()
		return c.until(http2.FrameGoAway)
	}
}

func block(path string, more ...string) []byte {
	fields := append([]string{
		":method", "POST", ":scheme", "http", ":path", path, ":authority", *address,
		"content-type", "application/grpc", "te", "trailers",
	}, more...)
	var out bytes.Buffer
	encoder := hpack.NewEncoder(&out)
	for i := 0; i < len(fields); i += 2 {
		encoder.WriteField(hpack.HeaderField{Name: fields[i], Value: fields[i+1]})
	}
	return out.Bytes()
}

func (c connection) open(id uint32, path string, more ...string) error {
	return c.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: block(path, more...), EndHeaders: true})
}

func (c connection) request(id uint32, message []byte) {
	c.WriteData(id, false, append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...))
}

// until reads up to a refusal, which it describes, or a frame of this type.
func (c connection) until(wanted http2.FrameType) string {
	for {
		frame, err := c.ReadFrame()
		if err != nil {
			return "closed: " + err.Error()
		}
		switch frame := frame.(type) {
		case *http2.GoAwayFrame:
			return fmt.Sprintf("GOAWAY %v: %s", frame.ErrCode, frame.DebugData())
		case *http2.RSTStreamFrame:
			if frame.ErrCode == http2.ErrCodeEnhanceYourCalm {
				return fmt.Sprintf("RST_STREAM %v", frame.ErrCode)
			}
		}
		if frame.Header().Type == wanted {
			return "OK"
		}
	}
}
