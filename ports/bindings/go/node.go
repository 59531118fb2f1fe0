// SPDX-License-Identifier: BSD-3-Clause

// Package starling makes a program a member of a Starling cluster. It tracks which members are up,
// publishes small values, sends messages, and shards work with consistent hashing. A failover [Group]
// selects one active node, and replicates its table to the standbys.
//
// Call [Start] and [Node.WaitJoined] at startup, and [Node.Close] at shutdown. All methods are safe
// for concurrent use, and lookups of members, pools, and values take no lock. The protocol runs on its
// own threads, so garbage collection does not delay it.
//
// The package requires Linux, cgo, and libstarling, which it finds through pkg-config. To link
// libstarling statically, build with the tag starling_static.
package starling

// #include <starling/agent.h>
import "C"

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// joinTimeout covers three attempts to reach a seed, and the detection of a name conflict.
const joinTimeout = 5 * time.Second

// Node is the local member of a cluster. Create it with [Start].
type Node struct {
	name       string
	hasKeyFile bool

	groupsMu sync.Mutex                        // serializes changing and closing the groups; lock it before all others
	groups   atomic.Pointer[map[string]*Group] // a map never changes once it is stored

	events          chan Event
	messages        chan Message
	droppedMessages atomic.Uint64
	hasEventReader  atomic.Bool
	readerStalled   bool // the reader of messages has timed out; used only by queueMessage
	overflowing     bool // the newest queued event is EventLost; used only by queueEvent

	leaveOnce  sync.Once
	stopping   chan struct{} // closed once the agent has stopped
	eventsDone chan struct{} // closed after the last event
	closed     chan struct{} // closed after the agent is destroyed
	leaveErr   error         // valid once closed is closed

	// Lookups take no lock. The library lets them overlap the agent's destruction, and the handle then
	// stays valid but empty.
	node  *C.struct_sl_node
	names *[nameCacheSize]atomic.Pointer[nameEntry]

	mu       sync.Mutex         // guards the fields below
	agent    *C.struct_sl_agent // nil once closed; the library rejects nil handles
	lastSelf Member             // the local member at the time of closing

	subscriptions map[*Subscription]bool // nil once the node is closing
}

// Start creates a node, which joins through config.Seeds in the background.
//
// If the configuration is invalid, the error matches [ErrInvalid]. System errors are wrapped, so you
// can also test for syscall.EADDRINUSE or fs.ErrNotExist.
func Start(config Config) (*Node, error) {
	if err := config.validate(); err != nil {
		return nil, err
	}
	var memory arena
	defer memory.free()
	var agent *C.struct_sl_agent
	var message errbuf
	if result := C.sl_agent_start(config.options(&memory), &agent, &message[0]); result != 0 {
		return nil, startError(result, &message)
	}
	n := &Node{
		name:       config.Name,
		hasKeyFile: config.KeyFile != "",
		events:     make(chan Event, queueSize+1), // the last slot is for EventLost
		messages:   make(chan Message, queueSize),
		stopping:   make(chan struct{}),
		eventsDone: make(chan struct{}),
		closed:     make(chan struct{}),
		agent:      agent,
		node:       C.sl_agent_node(agent),
		names:      new([nameCacheSize]atomic.Pointer[nameEntry]),

		subscriptions: map[*Subscription]bool{},
	}
	n.startGroups(config.Groups)
	go n.readEvents(config.Log)
	return n, nil
}

// WaitJoined waits until the node has joined or bootstrapped a cluster, or ctx is done.
//
// It returns [ErrUnreachable], [ErrUnknownKey], [ErrSigningMismatch], or [ErrNameTaken] once the node
// knows why it cannot join. The node keeps trying, so a later call can succeed.
func (n *Node) WaitJoined(ctx context.Context) error {
	return retry(ctx, "join", n.joinResult)
}

func (n *Node) joinResult() error {
	return n.call("join", func(message *C.char) C.int {
		return C.sl_agent_wait_joined(n.agent, 0, message)
	})
}

// Join adds seeds, in the format of Config.Seeds, and merges this node's cluster with theirs. You can
// call it at any time.
//
// It waits until this node has joined and one of these seeds is a live member; other members can
// appear slightly later. Seeds that refer to this node itself are ignored, and if all of them do, Join
// waits only until this node has joined or bootstrapped a cluster.
//
// If no seed is a live member after 5 seconds, Join returns [ErrUnreachable] or another error of
// [Node.WaitJoined]. The node keeps trying the seeds afterward, and also after ctx is done.
func (n *Node) Join(ctx context.Context, seeds ...string) error {
	var memory arena
	defer memory.free()
	list := memory.strings(seeds)
	rejectedBefore := n.rejectedClaims()
	err := retry(ctx, "join", func() error {
		return n.call("join", func(message *C.char) C.int { return C.sl_agent_join(n.agent, list, message) })
	})
	if err != nil {
		return err
	}
	deadline := time.Now().Add(joinTimeout)
	return retry(ctx, "join", func() error {
		found := n.call("join", func(*C.char) C.int { return C.sl_agent_check_seeds(n.agent, list) }) == nil
		switch err := n.joinResult(); {
		case found && err == nil, errors.Is(err, ErrClosed):
			return err
		case time.Now().Before(deadline): // keep waiting, because err may refer to earlier seeds
			return ErrBusy
		case !found && (err == nil || errors.Is(err, ErrBusy)):
			if n.rejectedClaims() > rejectedBefore {
				return newError("join", ErrSigningMismatch,
					"no member at %q has a valid signature; all members must sign, under one authority", seeds)
			}
			return newError("join", ErrUnreachable,
				"no reply from %q; check the addresses, the firewall, the key, and the cluster name", seeds)
		default:
			return err
		}
	})
}

func (n *Node) rejectedClaims() uint64 { return n.Counters()["drops.count/CLAIM_UNSIGNED"] }

// SetClusterKeys replaces Config.ClusterKeys. The node encrypts with the first key and accepts all of them.
//
// To rotate a key without losing packets, complete each step on all members before the next: append
// the new key, move it to the front, and remove the old key. SetClusterKeys returns [ErrInvalid] if the keys
// are malformed, or if the node was not started with Config.ClusterKeys.
func (n *Node) SetClusterKeys(ctx context.Context, keys []byte) error {
	const op = "set keys"
	if n.hasKeyFile {
		return newError(op, ErrInvalid, "the node follows Config.KeyFile; change that file instead")
	}
	var memory arena
	defer memory.free()
	text := memory.text(keys)
	return retry(ctx, op, func() error {
		return n.call(op, func(message *C.char) C.int { return C.sl_node_set_cluster_keys(n.node, text, message) })
	})
}

// SetCertificate renews the node's certificate without a restart. It returns [ErrInvalid] unless the
// certificate is valid now, and is for the same key, cluster, name, and zone.
func (n *Node) SetCertificate(certificate []byte) error {
	var memory arena
	defer memory.free()
	return n.call("set certificate", func(message *C.char) C.int {
		return C.sl_node_set_certificate(n.node, memory.text(certificate), message)
	})
}

// Drain removes this node from the pools of all members. It stays a member, but is no longer up.
//
// An eligible candidate first waits until others own its groups. If they cannot, it keeps serving and
// returns [ErrNoStandby].
func (n *Node) Drain(ctx context.Context) error {
	return retry(ctx, "drain", func() error {
		return n.call("drain", func(*C.char) C.int { return C.sl_node_drain(n.node, 0, true) })
	})
}

// Resume undoes [Node.Drain] or Config.StartDrained.
func (n *Node) Resume() error {
	return n.call("resume", func(*C.char) C.int { return C.sl_node_drain(n.node, 0, false) })
}

const (
	maxLeaveTimeout  = 24 * time.Hour
	leaveSlackMillis = 50 // lets the context end first
)

// Leave hands the node's groups over, announces that it is leaving, and delivers its latest writes and
// events, which typically takes a few hundred milliseconds. A backlog can take up to a minute. The node
// serves until a successor has its tables, or until shortly before the deadline of ctx. Leave then closes
// the node and its pools and subscriptions. It is safe to call more than once.
//
// If ctx is done first, Leave closes the node immediately and returns an error that wraps ctx.Err().
// The other members may then declare the node dead. Otherwise, Leave returns nil or [ErrUndelivered],
// even if the node was already closed. On a closed node, lookups find nothing, and methods that return
// an error, except Leave and Close, return [ErrClosed].
func (n *Node) Leave(ctx context.Context) error {
	timeoutMillis := C.int(-1)
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline).Abs() < maxLeaveTimeout {
		timeoutMillis = C.int(time.Until(deadline).Abs().Milliseconds() + leaveSlackMillis)
	}
	shutDown := func() { go n.shutDown(timeoutMillis) }
	if ctx.Err() == nil {
		n.leaveOnce.Do(shutDown)
		select {
		case <-n.closed:
			return n.leaveErr
		case <-ctx.Done():
		}
	}
	n.mu.Lock()
	C.sl_agent_stop(n.agent, 0) // also interrupts a leave that is in progress
	n.mu.Unlock()
	n.leaveOnce.Do(shutDown)
	<-n.closed
	return fmt.Errorf("starling: leave: %w", ctx.Err())
}

// Close calls [Node.Leave] without a deadline.
func (n *Node) Close() error { return n.Leave(context.Background()) }

func deliveryError(counters map[string]uint64) error {
	if count := counters["leave_unconfirmed_changes"]; count > 0 {
		return newError("leave", ErrUndelivered, "the latest changes (%d) were not acknowledged", count)
	}
	if counters["leave_incomplete"] != 0 {
		return newError("leave", ErrUndelivered, "some events were not sent")
	}
	return nil
}

// shutDown leaves the cluster and destroys the agent. It can read n.agent without the mutex, because
// nothing else changes that field after Start.
func (n *Node) shutDown(timeoutMillis C.int) {
	defer close(n.closed)
	C.sl_agent_stop(n.agent, timeoutMillis)
	close(n.stopping)
	<-n.eventsDone
	n.closeGroups()
	n.closeSubscriptions()
	n.leaveErr = deliveryError(n.Counters())
	self := n.LocalMember()
	self.Status, self.Up = StatusLeft, false

	n.mu.Lock()
	defer n.mu.Unlock()
	C.sl_agent_destroy(n.agent)
	n.agent, n.lastSelf = nil, self
}
