// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <errno.h>
// #include <poll.h>
// #include <stdlib.h>
// #include <starling/agent.h>
//
// static int read_changes(struct sl_subscription *s, struct sl_change *changes, unsigned capacity, int timeout_ms)
// {
// 	struct pollfd ready = {sl_subscription_fd(s), POLLIN, 0};
// 	if (ready.fd < 0)
// 		return ready.fd;
// 	return poll(&ready, 1, timeout_ms) > 0 ? sl_subscription_read_burst(s, changes, capacity) : 0;
// }
import "C"

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"
	"unsafe"
)

const (
	// burstSize is the number of writes or changes per library call. A call holds the agent's lock,
	// so an unbounded one would delay probes.
	burstSize = 1024
	// waitMillis bounds each wait for changes, because a context cannot interrupt a C call.
	waitMillis = 50
)

// Write is an element of [Node.WriteBatch].
type Write struct {
	Key    string
	Value  []byte
	TTL    time.Duration // if zero, the value does not expire
	Delete bool          // delete the value if it exists; leave Value and TTL zero
}

func (w *Write) op() string { return "write " + strconv.Quote(w.Key) }

func (w *Write) validate() error {
	switch {
	case len(w.Key) > C.SL_KEY_BYTES_MAX:
		return newError(w.op(), ErrInvalid, "the key must be 1 to %d bytes", C.SL_KEY_BYTES_MAX)
	case len(w.Value) > MaxValueSize:
		return checkSize(w.op(), w.Value, MaxValueSize)
	case w.TTL < 0 || w.TTL > MaxTTL:
		return newError(w.op(), ErrInvalid, "TTL %v must be between 0 and %v", w.TTL, MaxTTL)
	}
	return nil
}

// WriteBatch applies writes in order, passing 1,024 per library call. It returns the number that it
// applied. If that is less than len(writes), the error is that of the next write, as from [Node.Set].
//
// A batch is not a transaction: readers can see a part of it.
func (n *Node) WriteBatch(writes []Write) (int, error) { return n.writeBatch(writes, 0, 0) }

// writeBatch writes to a table, or to this node's values if tableID is 0.
func (n *Node) writeBatch(writes []Write, tableID, term C.uint64_t) (int, error) {
	for done := 0; done < len(writes); {
		count, err := n.writeBurst(writes[done:], tableID, term)
		if tableID != 0 && errors.Is(err, ErrBusy) {
			time.Sleep(time.Millisecond) // the standbys set the pace
		} else if err != nil {
			return done, err
		}
		done += count
	}
	return len(writes), nil
}

// writeBurst applies some of the leading writes, or returns the error of the first.
func (n *Node) writeBurst(writes []Write, tableID, term C.uint64_t) (int, error) {
	count, size := 0, 1 // the extra byte gives an empty last value an address
	for ; count < len(writes) && count < burstSize && writes[count].validate() == nil; count++ {
		size += len(writes[count].Key) + len(writes[count].Value)
	}
	if count == 0 {
		return 0, writes[0].validate()
	}
	block := C.malloc(C.size_t(size)) // cgo forbids Go pointers in the array
	defer C.free(block)
	free, burst := unsafe.Slice((*byte)(block), size), make([]C.struct_sl_write, count)
	for i, w := range writes[:count] {
		burst[i] = C.struct_sl_write{
			_type:       C.SL_WRITE_SET,
			key:         unsafe.Pointer(&free[0]),
			key_bytes:   C.uint32_t(len(w.Key)),
			value:       unsafe.Pointer(&free[len(w.Key)]),
			value_bytes: C.uint32_t(len(w.Value)),
			ttl_ns:      C.uint64_t(w.TTL),
			term:        term,
			table_id:    tableID,
		}
		if w.Delete {
			burst[i]._type = C.SL_WRITE_DELETE
		}
		free = free[copy(free, w.Key):]
		free = free[copy(free, w.Value):]
	}
	var applied C.int
	err := n.call(writes[0].op(), func(*C.char) C.int {
		applied = C.sl_node_write_burst(n.node, 0, &burst[0], C.uint(count))
		return applied
	})
	return int(applied), err
}

// ChangeType says what a [Change] reports. Ignore types that you do not know.
type ChangeType string

// The types of changes.
const (
	ChangeSet    ChangeType = "set"    // the value is now Value
	ChangeDelete ChangeType = "delete" // its writer deleted the value, or it expired
	// ChangeDrop means that the member that wrote the value has restarted or departed.
	ChangeDrop ChangeType = "drop"
	// ChangeSnapshotBegin means that all values follow, mixed with new changes, because the subscription
	// is new or has overflowed. Increment a generation number, and store it with each value.
	ChangeSnapshotBegin ChangeType = "snapshot-begin"
	// ChangeSnapshotEnd follows the last value of a snapshot. Delete the values of older generations. For
	// a table, it also waits until an owner has verified the copy, or this node is the owner.
	ChangeSnapshotEnd ChangeType = "snapshot-end"
	// ChangeTermBegin means that this node owns the table, and that all values so far have been reported.
	// During the first snapshot, it replaces ChangeSnapshotEnd. Delete the reported values of older
	// generations, but keep what you had before you subscribed.
	ChangeTermBegin ChangeType = "term-begin"
	ChangeTermEnd   ChangeType = "term-end" // the table accepts no more writes of the term
	// ChangeTermEnding means that this node has stopped serving in a planned move. Make your last writes
	// through the term before you call Next again. The successor waits for that, for up to 750 ms.
	ChangeTermEnding ChangeType = "term-ending"
	// ChangeCheckpoint means that this node may be about to serve. Apply the changes so far before you
	// call Next again. The owner, or the takeover, waits for that, for up to 2 seconds.
	ChangeCheckpoint ChangeType = "checkpoint"
)

var changeTypes = [...]ChangeType{
	C.SL_CHANGE_SET:            ChangeSet,
	C.SL_CHANGE_DELETE:         ChangeDelete,
	C.SL_CHANGE_DROP:           ChangeDrop,
	C.SL_CHANGE_SNAPSHOT_BEGIN: ChangeSnapshotBegin,
	C.SL_CHANGE_SNAPSHOT_END:   ChangeSnapshotEnd,
	C.SL_CHANGE_TERM_BEGIN:     ChangeTermBegin,
	C.SL_CHANGE_TERM_END:       ChangeTermEnd,
	C.SL_CHANGE_TERM_ENDING:    ChangeTermEnding,
	C.SL_CHANGE_CHECKPOINT:     ChangeCheckpoint,
}

// Change is a change to a value of a member or table. Fields that do not apply to its type are zero.
type Change struct {
	Type   ChangeType
	Member string // the value's writer, which can be this node; empty for a table
	Key    string
	Value  []byte
	TTL    time.Duration // what remained when the change was queued, or zero if the value does not expire
	// OwnWrite reports that this node made the change to a table. It is never set in a snapshot.
	OwnWrite bool
	// Term is this node's term, from ChangeTermBegin through ChangeTermEnd. It may have ended by now.
	Term *Term
}

// SubscriptionConfig configures [Node.Subscribe]. The zero value selects all values.
type SubscriptionConfig struct {
	Prefix string // report only the keys that start with these bytes, such as "tag/" for tags
	// QueueBytes is the size of the queue, up to 1 GiB. A change takes about 48 bytes plus its key and
	// value. The default is 8 bytes per key of the quota, from 2 to 64 MiB.
	QueueBytes int
	// Handovers adds ChangeTermEnding and ChangeCheckpoint to a table's subscription. A move or drain to
	// this node then fails unless Next is called in time. Without it, they only wait for a while.
	Handovers bool
}

// Subscription follows the values of all members. It has its own queue, so a slow reader delays nobody
// and costs no event; after an overflow, it gets a new snapshot.
//
// It never reports an older value after a newer one, but can skip values that have been overwritten,
// repeat a value, and report the deletion of one that it has skipped.
type Subscription struct {
	node  *Node
	group *Group // nil to follow the members' values

	mu     sync.Mutex                // guards the fields below; lock it before node.mu
	handle *C.struct_sl_subscription // nil once closed; until then, the node keeps its agent
	burst  []C.struct_sl_change
	term   *Term                 // the last one that has been reported
	names  map[C.uint64_t]string // never evicted, because a ChangeDrop can follow its writer's removal
}

// Subscribe creates a subscription, which starts with a snapshot of the current values and lasts until
// it or the node is closed. It returns [ErrQuota] if the node already has 256.
func (n *Node) Subscribe(config SubscriptionConfig) (*Subscription, error) {
	return n.subscribe(config, nil, 0)
}

func (n *Node) subscribe(config SubscriptionConfig, group *Group, tableID C.uint64_t) (*Subscription, error) {
	const op = "subscribe"
	if len(config.Prefix) > C.SL_KEY_BYTES_MAX || config.QueueBytes < 0 || config.QueueBytes > 1<<30 {
		return nil, newError(op, ErrInvalid, "invalid %+v: expected a Prefix of up to %d bytes, and QueueBytes up to 1 GiB",
			config, C.SL_KEY_BYTES_MAX)
	}
	options := C.struct_sl_subscription_options{
		size_bytes:   C.sizeof_struct_sl_subscription_options,
		prefix:       C.CBytes([]byte(config.Prefix)), // cgo forbids a Go pointer here
		prefix_bytes: C.size_t(len(config.Prefix)),
		queue_bytes:  C.size_t(config.QueueBytes),
		table_id:     tableID,
	}
	defer C.free(options.prefix)
	if config.Handovers {
		options.flags = C.SL_SUBSCRIBE_HANDOVERS
	}
	s := &Subscription{node: n, group: group, burst: make([]C.struct_sl_change, burstSize), names: map[C.uint64_t]string{}}
	err := n.call(op, func(*C.char) C.int {
		if n.subscriptions == nil {
			return -C.ESHUTDOWN
		}
		var handle *C.struct_sl_subscription
		result := C.sl_subscription_create(n.node, &options, &handle)
		if result == 0 {
			s.handle, n.subscriptions[s] = handle, true
		}
		return result
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Next waits for changes and returns 1 to 1,024 of them, which the caller can keep. It returns
// [ErrClosed] once the subscription or the node is closed, and notices within 50 ms that ctx is done.
// After [ErrTableGone], discard what you have stored from the table, and close the subscription.
func (s *Subscription) Next(ctx context.Context) ([]Change, error) {
	const op = "read changes"
	for ctx.Err() == nil {
		changes, err := s.read(op)
		if len(changes) > 0 || err != nil {
			return changes, err
		}
	}
	return nil, fmt.Errorf("starling: %s: %w", op, ctx.Err())
}

func (s *Subscription) read(op string) ([]Change, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.handle == nil {
		return nil, newError(op, ErrClosed, "the subscription or its node is closed")
	}
	result := C.read_changes(s.handle, &s.burst[0], burstSize, waitMillis)
	if result < 0 {
		return nil, callError(op, result, &errbuf{})
	}
	changes := make([]Change, 0, result)
	for i := range s.burst[:result] {
		c := &s.burst[i]
		// A writer without a name was reaped, with its values, before any of them was reported.
		if member, ok := s.memberName(c.member_id); ok && int(c._type) < len(changeTypes) {
			changes = append(changes, s.goChange(c, member))
		}
	}
	return changes, nil
}

func (s *Subscription) goChange(c *C.struct_sl_change, member string) Change {
	change := Change{
		Type:     changeTypes[c._type],
		Member:   member,
		Key:      C.GoStringN((*C.char)(c.key), C.int(c.key_bytes)),
		TTL:      time.Duration(c.ttl_ns),
		OwnWrite: c.flags&C.SL_CHANGE_OWN_WRITE != 0,
	}
	switch change.Type {
	case ChangeSet:
		change.Value = C.GoBytes(c.value, C.int(c.value_bytes))
	case ChangeTermBegin:
		C.sl_agent_wait_joined(s.node.agent, 0, nil) // its lock waits until the lease is published too
		s.term = s.group.findTerm(c.term)
	}
	if c.term != 0 {
		change.Term = s.term
	}
	return change
}

// memberName returns false if the writer's changes are not to be reported.
func (s *Subscription) memberName(id C.uint64_t) (string, bool) {
	if s.group != nil {
		return "", true
	}
	if name, ok := s.names[id]; ok || id == 0 {
		return name, true
	}
	name, ok := s.node.cachedName(id)
	if ok {
		s.names[id] = name
	}
	return name, ok
}

// Close frees the subscription, and ends a waiting [Subscription.Next]. It is safe to call more than once.
func (s *Subscription) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.burst = nil // it points into the queue
	C.sl_subscription_destroy(s.handle)
	s.handle = nil
	s.node.mu.Lock()
	defer s.node.mu.Unlock()
	delete(s.node.subscriptions, s)
}

// closeSubscriptions returns once no subscription can use the agent.
func (n *Node) closeSubscriptions() {
	n.mu.Lock()
	open := n.subscriptions
	n.subscriptions = nil
	n.mu.Unlock()
	for s := range open {
		s.Close()
	}
}
