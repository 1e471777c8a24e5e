// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Cpgbench measures totally ordered multicast between the nodes of a ring. One process
// runs on each node, and all of them join the same group.
//
//	cpgbench send|recv|lat SIZE SECONDS MEMBERS [GROUP]
//
// In "send" mode, the program multicasts messages of SIZE bytes as fast as the ring accepts them. In "recv" mode,
// it only receives. In "lat" mode, it sends one message, waits for the delivery of that message, and repeats. A
// run ends when the last message of every sender has been delivered.
//
// Cpgbench prints one line of JSON. The line holds the local delivery rate in messages and in
// megabytes (10⁶ bytes) per second, and the latency from send to delivery in µs. The latency covers
// all senders, so it is valid only if the nodes share one clock. The line also holds a hash of the
// delivery order, which must be equal on all nodes.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/client"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "cpgbench:", err)
		os.Exit(1)
	}
}

// limit is the timeout for a run.
const limit = 2 * time.Minute

func run(args []string) error {
	group := "cpgbench"
	if len(args) == 5 {
		group, args = args[4], args[:4]
	}
	if len(args) != 4 {
		return errors.New("usage: cpgbench send|recv|lat SIZE SECONDS MEMBERS [GROUP]")
	}
	size, err1 := strconv.Atoi(args[1])
	seconds, err2 := strconv.ParseFloat(args[2], 64)
	members, err3 := strconv.Atoi(args[3])
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	bus, err := client.Dial(daemon.Paths{Root: os.Getenv(daemon.RootVariable)}.Socket("messagingd"))
	if err != nil {
		return err
	}
	defer func() { _ = bus.Close() }()
	bus.ReuseMemory() // reuse the receive buffer, as a libcpg client does
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	g, err := bus.Join(ctx, group)
	if err != nil {
		return err
	}
	b := &bench{g: g, mode: args[0], size: max(size, headSize), want: members, own: make(chan struct{}, 1), hellos: map[uint32]bool{}}
	r, err := b.run(ctx, time.Duration(seconds*float64(time.Second)))
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(r)
}

// The kinds of messages.
const (
	hello = iota
	data
	end
)

// headSize is the size of the header that starts each message. The header holds the
// sender, sequence number, kind and send time.
const headSize = 24

type head struct {
	node, seq, kind uint32
	sent            time.Duration
}

type bench struct {
	g          messaging.Group
	mode       string
	size, want int
	own        chan struct{}
	body       []byte // buffer for outgoing messages

	hellos        map[uint32]bool // nodes whose hello has arrived
	senders, ends int
	first, last   time.Duration
	delivered     int
	hash          uint64
	times         []time.Duration
}

type result struct {
	Node      uint32             `json:"node"`
	Mode      string             `json:"mode"`
	Size      int                `json:"size"`
	Delivered int                `json:"delivered"`
	Secs      float64            `json:"secs"`
	Msgs      float64            `json:"msgs"`
	MB        float64            `json:"MB"`
	LatUS     map[string]float64 `json:"lat_us"`
	Order     string             `json:"order"`
}

func (b *bench) run(ctx context.Context, d time.Duration) (*result, error) {
	started, sent := make(chan struct{}), make(chan error, 1)
	if b.mode == "recv" {
		sent <- nil
	} else {
		go func() {
			<-started
			sent <- b.send(ctx, d)
		}()
	}
	var sender uint32
	if b.mode != "recv" {
		sender = 1
	}
	b.hash = 1469598103934665603
	for len(b.hellos) < b.want || b.ends < b.senders {
		ev, err := b.g.Next(ctx)
		if err != nil {
			return nil, err
		}
		switch ev := ev.(type) {
		case *messaging.ConfigChange:
			// Send the hello message again whenever a member joins, because the benchmark processes use hello
			// messages to find each other. The group's member list is not suitable for that purpose, because it
			// might still include processes from the previous benchmark run.
			if len(ev.Joined) > 0 && started != nil {
				if err := b.multicast(ctx, headSize, hello, sender); err != nil {
					return nil, err
				}
			}
		case *messaging.Message:
			b.deliver(ev.Body)
			if len(b.hellos) == b.want && started != nil {
				close(started)
				started = nil
			}
		}
	}
	if err := <-sent; err != nil {
		return nil, err
	}
	return b.result(), nil
}

func (b *bench) send(ctx context.Context, d time.Duration) error {
	for seq, stop := uint32(0), now()+d; now() < stop; seq++ {
		if err := b.multicast(ctx, b.size, data, seq); err != nil {
			return err
		}
		if b.mode == "lat" {
			select {
			case <-b.own:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return b.multicast(ctx, headSize, end, 0)
}

func (b *bench) multicast(ctx context.Context, size int, kind, seq uint32) error {
	if b.body == nil {
		b.body = make([]byte, max(b.size, headSize))
	}
	body := b.body[:size] // only one goroutine sends at a time
	binary.LittleEndian.PutUint32(body, uint32(b.g.Self().Node))
	binary.LittleEndian.PutUint32(body[4:], seq)
	binary.LittleEndian.PutUint32(body[8:], kind)
	binary.LittleEndian.PutUint64(body[16:], uint64(now()))
	return b.g.Multicast(ctx, body)
}

func (b *bench) deliver(body []byte) {
	h := head{
		node: binary.LittleEndian.Uint32(body), seq: binary.LittleEndian.Uint32(body[4:]),
		kind: binary.LittleEndian.Uint32(body[8:]), sent: time.Duration(binary.LittleEndian.Uint64(body[16:])),
	}
	if h.kind == hello {
		if !b.hellos[h.node] {
			b.hellos[h.node] = true
			b.senders += int(h.seq)
		}
		return
	}
	if b.first == 0 {
		b.first = h.sent
	}
	b.last = now()
	if h.kind == end {
		b.ends++
		return
	}
	b.delivered++
	for _, v := range []uint32{h.node, h.seq} {
		b.hash = (b.hash ^ uint64(v)) * 1099511628211
	}
	b.times = append(b.times, b.last-h.sent)
	if b.mode == "lat" && h.node == uint32(b.g.Self().Node) {
		b.own <- struct{}{}
	}
}

func (b *bench) result() *result {
	slices.Sort(b.times)
	at := func(q float64) float64 {
		if len(b.times) == 0 {
			return 0
		}
		return float64(b.times[int(float64(len(b.times)-1)*q)].Nanoseconds()) / 1e3
	}
	secs := (b.last - b.first).Seconds()
	return &result{
		Node: uint32(b.g.Self().Node), Mode: b.mode, Size: b.size, Delivered: b.delivered, Secs: secs,
		Msgs: float64(b.delivered) / secs, MB: float64(b.delivered) * float64(b.size) / secs / 1e6,
		LatUS: map[string]float64{"p50": at(.5), "p99": at(.99), "max": at(1)}, Order: strconv.FormatUint(b.hash, 16),
	}
}

// now reads the host's monotonic clock. Nodes that run in containers on the same host share this clock.
func now() time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts) // cannot fail
	return time.Duration(ts.Nano())
}
