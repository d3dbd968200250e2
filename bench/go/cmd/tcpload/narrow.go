package main

import (
	"net"
	"time"

	"pinnace.example/bench/internal/report"
)

const (
	packetSize   = 1448
	byteTime     = 8 * time.Microsecond // 1 Mbit/s
	queuePackets = 17                   // 200 ms
	narrowOneWay = 30 * time.Millisecond
)

// A packet without bytes closes its connection.
type packet struct {
	to    net.Conn
	bytes []byte
	due   time.Time
}

// narrow relays all connections through one slow queue in each direction. It loses no packets.
func narrow(address, target string) {
	out, back := wire(), wire()
	listen(address, func(near net.Conn) {
		far := report.Must(net.Dial("tcp", target))
		go enqueue(near, far, out)
		enqueue(far, near, back)
	})
}

func enqueue(from, to net.Conn, queue chan<- packet) {
	for {
		buffer := make([]byte, packetSize)
		length, err := from.Read(buffer)
		queue <- packet{to, buffer[:length], time.Now()}
		if err != nil {
			return
		}
	}
}

func wire() chan<- packet {
	queue, inFlight := make(chan packet, queuePackets), make(chan packet, 1024)
	go func() {
		var free time.Time
		for one := range queue {
			if one.due.After(free) {
				free = one.due
			}
			free = free.Add(time.Duration(len(one.bytes)) * byteTime)
			time.Sleep(time.Until(free))
			one.due = free.Add(narrowOneWay)
			inFlight <- one
		}
	}()
	go func() {
		for one := range inFlight {
			time.Sleep(time.Until(one.due))
			if len(one.bytes) == 0 {
				one.to.Close()
			} else {
				one.to.Write(one.bytes) // the other direction's read notices a failure
			}
		}
	}()
	return queue
}
