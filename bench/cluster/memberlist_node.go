// SPDX-License-Identifier: BSD-3-Clause

// Command memberlist-node runs one encrypted HashiCorp memberlist node behind a subset of Starling's
// control protocol, so that the same tools can measure both systems.
//
// The wrapper does as little as possible, to avoid charging its own cost to memberlist: it does not
// parse JSON on the data path, and it neither transmits nor stores keys.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// The payload format is defined in bench/rate/flow.c. One byte for the kind precedes it on the wire.
const (
	payloadSize = 32
	tagEnd      = 9
	sequenceEnd = 17
	kindUpdate  = 'u'
	kindMessage = 'm'
)

type broadcast []byte

func (broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (b broadcast) Message() []byte                     { return b }
func (broadcast) Finished()                             {}
func (broadcast) UniqueBroadcast()                      {} // avoids a scan of the queue per update

type node struct {
	list  *memberlist.Memberlist
	queue memberlist.TransmitLimitedQueue

	mutex  sync.Mutex
	seen   map[string]*[]bool // by tag and sequence number
	deaths []string           // JSON lines
	output []byte             // lines for the subscriber
	wake   chan struct{}      // nil without a subscriber
}

func (*node) NodeMeta(int) []byte           { return nil }
func (*node) LocalState(bool) []byte        { return nil }
func (*node) MergeRemoteState([]byte, bool) {}
func (*node) NotifyJoin(*memberlist.Node)   {}
func (*node) NotifyUpdate(*memberlist.Node) {}

func (n *node) GetBroadcasts(overhead, limit int) [][]byte {
	return n.queue.GetBroadcasts(overhead, limit)
}

func (n *node) NotifyLeave(member *memberlist.Node) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.deaths = append(n.deaths, fmt.Sprintf(`{"type": "dead", "sequence": %d, "name": %q, "time_ns": %d}`,
		len(n.deaths)+1, member.Name, time.Now().UnixNano()))
}

// markSeen reports whether the update is new. The first update of a trial discards the backlog of
// the previous trial.
func (n *node) markSeen(payload []byte) bool {
	seen := n.seen[string(payload[:tagEnd])]
	if seen == nil {
		seen = new([]bool)
		n.seen[string(payload[:tagEnd])] = seen
		n.queue.Reset()
	}
	sequence, _ := strconv.ParseUint(string(payload[tagEnd:sequenceEnd]), 16, 32)
	for uint64(len(*seen)) <= sequence {
		*seen = append(*seen, false)
	}
	isNew := !(*seen)[sequence]
	(*seen)[sequence] = true
	return isNew
}

// NotifyMsg delivers a payload to the subscriber. Like Serf, it gossips each new update onward.
func (n *node) NotifyMsg(message []byte) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if message[0] == kindUpdate {
		if !n.markSeen(message[1:]) {
			return
		}
		n.queue.QueueBroadcast(append(broadcast(nil), message...))
	}
	if n.wake != nil {
		n.output = append(append(n.output, message[1:]...), '\n')
		select {
		case n.wake <- struct{}{}:
		default:
		}
	}
}

// streamDeliveries writes deliveries in batches until another subscriber takes over.
func (n *node) streamDeliveries(conn net.Conn) {
	wake := make(chan struct{}, 1)
	n.mutex.Lock()
	if n.wake != nil {
		close(n.wake)
	}
	n.wake = wake
	n.mutex.Unlock()
	var batch []byte
	for range wake {
		n.mutex.Lock()
		batch, n.output = n.output, batch[:0]
		n.mutex.Unlock()
		_, _ = conn.Write(batch) // keep draining after the subscriber has left
	}
}

type request struct {
	Request, Member string
	After           int
	Follow          bool
}

func parseRequest(line []byte) (r request) {
	if err := json.Unmarshal(line, &r); err != nil {
		log.Fatalf("invalid request %q: %v", line, err)
	}
	return r
}

func (n *node) findMember(name string) *memberlist.Node {
	for _, member := range n.list.Members() {
		if member.Name == name {
			return member
		}
	}
	return nil
}

func (n *node) handleQuery(r request, out io.Writer) {
	switch r.Request {
	case "members":
		for _, member := range n.list.Members() {
			fmt.Fprintf(out, "{\"name\": %q}\n", member.Name)
		}
	case "events":
		n.mutex.Lock()
		deaths := n.deaths[r.After:]
		n.mutex.Unlock()
		for _, line := range deaths {
			fmt.Fprintln(out, line)
		}
	}
	fmt.Fprintf(out, "{\"ok\": true, \"instance_id\": 1, \"pid\": %d}\n", os.Getpid())
}

func encodeMessage(kind byte, line []byte) []byte {
	return append([]byte{kind}, line[bytes.IndexByte(line, '@'):][:payloadSize]...)
}

func (n *node) serveClient(conn net.Conn) {
	defer conn.Close()
	in, out := bufio.NewReaderSize(conn, 1<<16), bufio.NewWriter(conn)
	var target *memberlist.Node // a connection sends all its messages to one member
	for in.Buffered() > 0 || out.Flush() == nil {
		line, err := in.ReadSlice('\n')
		if err != nil {
			return
		}
		if bytes.HasPrefix(line, []byte(`{"request":"set"`)) {
			n.NotifyMsg(encodeMessage(kindUpdate, line))
			out.WriteString("{\"ok\": true}\n")
		} else if bytes.HasPrefix(line, []byte(`{"request":"send"`)) {
			if target == nil {
				target = n.findMember(parseRequest(line).Member)
			}
			ok := target != nil && n.list.SendBestEffort(target, encodeMessage(kindMessage, line)) == nil
			fmt.Fprintf(out, "{\"ok\": %t}\n", ok)
		} else if r := parseRequest(line); r.Request == "watch" || r.Follow {
			n.streamDeliveries(conn)
			return
		} else {
			n.handleQuery(r, out)
		}
	}
}

func main() {
	c := memberlist.DefaultLANConfig()
	socket := flag.String("socket", "", "path of the control socket")
	size := flag.Int("nodes", 3, "cluster size, which scales the number of retransmissions")
	flag.StringVar(&c.Name, "name", c.Name, "node name")
	flag.StringVar(&c.BindAddr, "address", "127.0.0.1", "address to bind")
	flag.DurationVar(&c.ProbeInterval, "probe-interval", c.ProbeInterval, "ProbeInterval")
	flag.DurationVar(&c.ProbeTimeout, "probe-timeout", c.ProbeTimeout, "ProbeTimeout")
	flag.DurationVar(&c.GossipInterval, "gossip-interval", c.GossipInterval, "GossipInterval")
	flag.IntVar(&c.HandoffQueueDepth, "queue-depth", c.HandoffQueueDepth, "HandoffQueueDepth")
	flag.BoolVar(&c.EnableCompression, "compression", c.EnableCompression, "EnableCompression")
	gcPercent := flag.Int("gc-percent", 100, "GOGC; memberlist allocates 64 KB per received packet")
	flag.Parse()
	debug.SetGCPercent(*gcPercent)

	n := &node{seen: map[string]*[]bool{}}
	n.queue.NumNodes, n.queue.RetransmitMult = func() int { return *size }, c.RetransmitMult
	c.SecretKey, c.Delegate, c.Events, c.LogOutput = make([]byte, 16), n, n, io.Discard
	var err error
	if n.list, err = memberlist.Create(c); err != nil {
		log.Fatal(err)
	}
	for n.list.NumMembers() < *size {
		_, _ = n.list.Join(flag.Args()) // the seeds may not be running yet
		time.Sleep(time.Second)
	}
	listener, err := net.Listen("unix", *socket)
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			go n.serveClient(conn)
		}
	}
	log.Fatal(err)
}
