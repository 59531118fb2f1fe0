// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <errno.h>
// #include <starling/agent.h>
// #include <starling/table.h>
import "C"

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// GroupStatus is this node's view of a group. The fields from Keys on are zero without a table.
type GroupStatus struct {
	Owner  string // the owner's name, or empty if none is known
	Term   uint64 // the number of the owner's term, or zero if it is not known
	Reason string // why this node serves or does not, such as "majority", "standby", "no-quorum", or "retired"

	// Retiring lists those of GroupConfig.Retiring that still take part. Only voters and candidates know
	// this. Once it is empty on them, you can remove the names.
	Retiring []string
	// Awaited lists the candidates that this node is waiting for while it retires.
	Awaited []string

	Keys, MaxKeys   uint64
	Bytes, MaxBytes uint64
	// UnverifiedTerms counts the terms that this node began with a copy that may have lacked keys.
	UnverifiedTerms uint64
	// Copies has each candidate's copy of the table, by name. A standby knows only its own.
	Copies map[string]Copy
}

// Copy is the state of a candidate's copy of a table.
type Copy struct {
	State string        // "verified", "behind", "incomplete", "no-space", "small-mtu", or "unknown"
	Lag   time.Duration // how long the copy has lacked a change
}

// readTable returns zeros if the handle is nil, or the node has no copy of the table.
func (g *Group) readTable(handle *C.struct_sl_node) C.struct_sl_table_status {
	status := C.struct_sl_table_status{size_bytes: C.sizeof_struct_sl_table_status}
	C.sl_table_get_status(handle, g.index, &status)
	return status
}

func (g *Group) tableStatus() (status C.struct_sl_table_status) {
	g.use(func(handle *C.struct_sl_node, _ *definition) { status = g.readTable(handle) })
	return status
}

// Status returns the state of the group and its table. To decide whether to serve, use a [Term].
func (g *Group) Status() (status GroupStatus) {
	g.use(func(handle *C.struct_sl_node, d *definition) {
		status = goStatus(g.readLease(handle).report, g.readTable(handle), d.names)
	})
	return status
}

func goStatus(report C.struct_sl_group_report, table C.struct_sl_table_status, names []string) GroupStatus {
	status := GroupStatus{
		Term:            uint64(report.term),
		Reason:          C.GoString(C.sl_group_reason_name(report.reason)),
		Keys:            uint64(table.keys),
		MaxKeys:         uint64(table.max_keys),
		Bytes:           uint64(table.bytes),
		MaxBytes:        uint64(table.max_bytes),
		UnverifiedTerms: uint64(table.unverified_terms),
		Copies:          map[string]Copy{},
	}
	for i, name := range names {
		if int(report.owner) == i {
			status.Owner = name
		}
		if report.retiring>>i&1 != 0 {
			status.Retiring = append(status.Retiring, name)
		}
		if report.awaited>>i&1 != 0 {
			status.Awaited = append(status.Awaited, name)
		}
		if c := table.copies[i]; table.id != 0 {
			status.Copies[name] = Copy{C.GoString(C.sl_copy_state_name(c.state)), time.Duration(c.lag_ns)}
		}
	}
	return status
}

// Get reads a value from this node's copy of the table, which on a standby can lag behind.
func (g *Group) Get(key string) ([]byte, bool) { return g.node.get(g.definition.Load().tableID, key) }

// Keys returns the sorted keys in this node's copy of the table.
func (g *Group) Keys() []string { return g.node.listKeys(g.definition.Load().tableID) }

// Subscribe is like [Node.Subscribe], but follows the table. It can report an older value after a newer
// one if a new owner lacks the newer one.
//
// It also reports this node's terms, in order with the changes. If you keep your own copy, serve from
// [ChangeTermBegin] on, instead of calling [Group.WaitOwned].
//
// The subscription ends with [ErrTableGone] when this node ceases to store the table.
func (g *Group) Subscribe(config SubscriptionConfig) (*Subscription, error) {
	d := g.definition.Load()
	if d.deleted {
		return nil, g.closedError(g.op("subscribe"))
	}
	if d.tableID != 0 {
		if s, err := g.node.subscribe(config, g, d.tableID); !errors.Is(err, ErrTableGone) {
			return s, err
		}
	}
	return nil, g.noTableError("subscribe")
}

func (g *Group) noTableError(verb string) error {
	return newError(g.op(verb), ErrInvalid, "this node has no table; set GroupConfig.Table, and list it as a candidate")
}

func (t *Term) checkTable(verb string) error {
	if !t.MayServe() {
		return newError(t.group.op(verb), ErrTermEnded, "%v", ErrTermEnded)
	}
	if t.tableID == 0 {
		return t.group.noTableError(verb)
	}
	return nil
}

// Set stores a value in the table. It waits only if the standbys cannot keep up with the writes, and
// not for their acknowledgment; see [Term.Sync]. The errors are [ErrTermEnded] and those of [Node.Set].
func (t *Term) Set(key string, value []byte) error {
	_, err := t.WriteBatch([]Write{{Key: key, Value: value}})
	return err
}

// Delete deletes a value from the table, if it exists.
func (t *Term) Delete(key string) error {
	_, err := t.WriteBatch([]Write{{Key: key, Delete: true}})
	return err
}

// WriteBatch is like [Node.WriteBatch], but writes to the table. Only the owner expires values.
func (t *Term) WriteBatch(writes []Write) (int, error) {
	ended := t.checkTable("write")
	// Once the library has ended the term too, it accepts only the last writes of a planned handover.
	if ended != nil && (t.tableID == 0 || t.sync(0, 0) != -C.ESTALE) {
		return 0, ended
	}
	count, err := t.group.node.writeBatch(writes, t.tableID, t.number)
	if ended != nil && errors.Is(err, ErrClosed) {
		err = ended
	}
	return count, err
}

// Sync waits until a standby has the writes so far, which then survive a crash of this node.
// It returns [ErrNoStandby] as soon as no standby runs, or it is being refilled. To stay available,
// continue without one.
//
// After an error, such as [ErrTermEnded], the next owner may or may not have the writes.
func (t *Term) Sync(ctx context.Context) error {
	version := t.group.tableStatus().version
	for ctx.Err() == nil {
		result := t.sync(version, 0)
		if err := t.checkTable("sync"); err != nil {
			return err
		}
		if result != -C.ETIMEDOUT {
			return callError(t.group.op("sync"), result, &errbuf{})
		}
		select {
		case <-t.progress(version):
		case <-ctx.Done():
		}
	}
	return fmt.Errorf("starling: %s: %w", t.group.op("sync"), ctx.Err())
}

func (t *Term) sync(version C.uint64_t, timeoutMillis C.int) C.int {
	g := t.group
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.handle == nil {
		return -C.ESTALE
	}
	return C.sl_agent_sync(g.node.agent, g.index, t.number, version, timeoutMillis)
}

// progress returns a channel that is closed when a wait for some version ends. Concurrent callers
// share one wait, because a context cannot interrupt a C call, and each one occupies a thread.
func (t *Term) progress(version C.uint64_t) <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.synced == nil {
		t.synced = make(chan struct{})
		go func() {
			t.sync(version, -1)
			t.mu.Lock()
			defer t.mu.Unlock()
			close(t.synced)
			t.synced = nil
		}()
	}
	return t.synced
}
