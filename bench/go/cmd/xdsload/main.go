// xdsload is the neutral load generator and stopwatch. It opens a connection and a stream for each
// client, subscribes to one type and ACKs every response without decoding its resources. It reports
// `asked` when all are connected and begin to ask, and `round` whenever all have ACKed one more response.
package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand"
	"net"
	"net/url"
	"os"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"pinnace.example/bench/internal/report"
	"pinnace.example/bench/internal/wire"
)

var (
	address = flag.String("address", "", "host:port of the server; it is dialled until it listens")
	mode    = flag.String("mode", "sotw", "sotw, delta, mcp, mcp-incremental, or tcp for the floor")
	streams = flag.Int("streams", 1, "clients")
	typeURL = flag.String("type", "", "type URL or collection")
	agent   = flag.String("agent", "", "user agent; none: an istiod")
	pattern = flag.String("name", "", "names to ask for, with %d for a number; none: all")
	count   = flag.Int("names", 0, "how many of those names")
	pick    = flag.Int("pick", 0, "if set, each client asks for its own random choice of this many names")
	ca      = flag.String("ca", "", "folder with ca.crt and ca.key; each client gets its own certificate")
	atOnce  = flag.Bool("at-once", false, "connect all clients at once, each from its own loopback address")
	stall   = flag.Bool("stall", false, "ask, and never read")
	dump    = flag.String("dump", "", "write the first response to this file, and end")
)

// rounds counts what has been ACKed of each stream's n-th response.
type rounds struct {
	sync.Mutex
	all []round
}

type round struct{ streams, resources, bytes int }

func (r *rounds) acked(n int, head *wire.Head) {
	r.Lock()
	defer r.Unlock()
	if n == len(r.all) {
		r.all = append(r.all, round{})
	}
	one := &r.all[n]
	*one = round{one.streams + 1, one.resources + head.Resources, one.bytes + head.Bytes}
	if one.streams == *streams {
		report.Event("round", time.Now(), map[string]any{"resources": one.resources, "bytes": one.bytes})
	}
}

func main() {
	flag.Parse()
	var names []byte
	for i := range *count {
		names = wire.Field(names, 3, fmt.Sprintf(*pattern, i))
	}
	own := make([][]byte, *streams)
	security := make([]credentials.TransportCredentials, *streams)
	for i := range own {
		own[i], security[i] = names, insecure.NewCredentials()
		if *pick > 0 {
			own[i] = pickNames(i)
		}
		if *ca != "" {
			security[i] = issueCredentials(i)
		}
	}
	report.Event("ready", time.Now(), nil)
	var seen rounds
	clients := make([]func(), *streams)
	var connecting sync.WaitGroup
	for i := range clients {
		if *mode == "tcp" {
			socket := report.Must(dial(context.Background(), nil, *address))
			clients[i] = func() { followBare(socket, &seen) }
		} else if *atOnce {
			connecting.Add(1)
			go func() {
				defer connecting.Done()
				connection := connect(security[i], &net.TCPAddr{IP: net.IPv4(127, 1, byte(i/250), byte(1+i%250))})
				clients[i] = func() { follow(connection, i, own[i], &seen) }
			}()
		} else {
			connection := connect(security[i], nil)
			clients[i] = func() { follow(connection, i, own[i], &seen) }
		}
	}
	connecting.Wait()
	report.Event("asked", time.Now(), nil)
	for _, client := range clients {
		go client()
	}
	report.Must(io.Copy(io.Discard, os.Stdin)) // it goes with its harness
}

// pickNames returns a client's names in random order. They include the middle one, which changes.
func pickNames(client int) (names []byte) {
	changing := *count / 2
	names = wire.Field(names, 3, fmt.Sprintf(*pattern, changing))
	for _, i := range rand.New(rand.NewSource(int64(client))).Perm(*count - 1)[:*pick-1] {
		if i >= changing {
			i++
		}
		names = wire.Field(names, 3, fmt.Sprintf(*pattern, i))
	}
	return names
}

// issueCredentials creates a key and a certificate with a SPIFFE ID for one client.
func issueCredentials(client int) credentials.TransportCredentials {
	issuer := report.Must(tls.LoadX509KeyPair(*ca+"/ca.crt", *ca+"/ca.key"))
	parent := report.Must(x509.ParseCertificate(issuer.Certificate[0]))
	key := report.Must(ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader))
	template := &x509.Certificate{
		NotBefore:   parent.NotBefore,
		NotAfter:    parent.NotAfter,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		URIs:        []*url.URL{{Scheme: "spiffe", Host: "cluster.local", Path: fmt.Sprintf("/ns/edge/sa/load-%d", client)}},
	}
	der := report.Must(x509.CreateCertificate(cryptorand.Reader, template, parent, key.Public(), issuer.PrivateKey))
	roots := x509.NewCertPool()
	roots.AddCert(parent)
	return credentials.NewTLS(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}})
}

func dial(ctx context.Context, from net.Addr, address string) (net.Conn, error) {
	for {
		socket, err := (&net.Dialer{LocalAddr: from}).Dial("tcp", address)
		if err == nil || ctx.Err() != nil {
			return socket, err
		}
		time.Sleep(2 * time.Millisecond)
	}
}

func connect(security credentials.TransportCredentials, from net.Addr) *grpc.ClientConn {
	dialFrom := func(ctx context.Context, address string) (net.Conn, error) { return dial(ctx, from, address) }
	connection := report.Must(grpc.NewClient("passthrough:///"+*address,
		grpc.WithTransportCredentials(security), grpc.WithContextDialer(dialFrom),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{}), grpc.MaxCallRecvMsgSize(math.MaxInt32))))
	connection.Connect()
	for state := connection.GetState(); state != connectivity.Ready; state = connection.GetState() {
		connection.WaitForStateChange(context.Background(), state)
	}
	return connection
}

func follow(connection *grpc.ClientConn, number int, names []byte, seen *rounds) {
	p := protocols[*mode]
	both := &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}
	stream := report.Must(connection.NewStream(context.Background(), both, p.method))
	report.Check(stream.SendMsg(p.request(number, names, nil)))
	if *dump != "" {
		var whole []byte
		report.Check(stream.RecvMsg(&whole))
		report.Check(os.WriteFile(*dump, whole, 0o600))
		os.Exit(0)
	}
	head := &wire.Head{ResourcesField: p.answers}
	for n := 0; !*stall; n++ {
		report.Check(stream.RecvMsg(head))
		report.Check(stream.SendMsg(p.request(number, names, head)))
		seen.acked(n, head)
	}
}

// followBare asks and ACKs by one byte; a response is its length, then its bytes.
func followBare(socket net.Conn, seen *rounds) {
	buffer := make([]byte, 64*1024)
	report.Must(socket.Write(buffer[:1]))
	for n := 0; ; n++ {
		report.Must(io.ReadFull(socket, buffer[:4]))
		length := int(binary.BigEndian.Uint32(buffer))
		for left := length; left > 0; {
			left -= report.Must(socket.Read(buffer[:min(left, len(buffer))]))
		}
		report.Must(socket.Write(buffer[:1]))
		seen.acked(n, &wire.Head{Bytes: length})
	}
}
