// SPDX-License-Identifier: BSD-3-Clause

package starling

/*
#include <errno.h>
#include <time.h>
#include <starling/table.h>

static uint64_t read_clock(void *context)
{
	struct timespec now;
	clock_gettime(CLOCK_BOOTTIME, &now);
	return now.tv_sec * 1000000000ull + now.tv_nsec;
}

static void set_clock(struct sl_failover_config *config) { config->read_clock = read_clock; }

struct lease {
	int64_t left_ns;
	uint64_t term;
	struct sl_group_report report;
};

// Read the clock first, so that a stall of this thread cannot make a renewed lease seem expired.
// Then read the deadline, so that the term and the report are at least as new.
static struct lease read_lease(const struct sl_node *node, uint32_t group)
{
	const uint64_t now_ns = read_clock(NULL);
	const uint64_t until_ns = __atomic_load_n(sl_group_deadline(node, group), __ATOMIC_ACQUIRE);
	struct sl_group_report reports[group + 1];
	reports[0].size_bytes = sizeof(*reports);
	if (sl_group_list(node, reports, group + 1) <= (int)group)
		return (struct lease){.report = {.reason = SL_GROUP_REASON_LEAVING, .owner = SL_GROUP_CANDIDATES_MAX}};
	return (struct lease){until_ns - now_ns, sl_group_term(node, group), reports[group]};
}
*/
import "C"

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

const (
	// recheckInterval bounds the delay of a term's start or end if its event is late or lost.
	recheckInterval = 100 * time.Millisecond
	// inviteInterval is how long Move waits before it invites the target again.
	inviteInterval = time.Second
)

// GroupConfig defines a failover group: a role that one node at a time owns, under a lease from
// Config.Voters. It must be the same on all candidates, except during [Node.SetGroups].
type GroupConfig struct {
	Name string
	// Candidates names up to 8 members that can own the group, with the most preferred first.
	Candidates []string
	// Retiring names former candidates that are still running, which count toward the 8. Each hands the
	// group over, and keeps its copy of the table until the Candidates have it; see Node.SetGroups.
	Retiring []string
	// QuorumOptional lets a candidate serve without a majority of the voters, so that each side of a
	// partition can have an owner. It is required if there are fewer than three voters.
	QuorumOptional bool
	// PreemptDelay is how long a candidate must be eligible before it takes the group from a less
	// preferred owner. If it is zero, it never does.
	PreemptDelay time.Duration
	// StartIneligible keeps this node from owning the group until you call Group.SetEligible.
	StartIneligible bool

	// Table is the name of the group's table, or empty for none. Only the owner writes a table, only
	// the candidates store it, and the next owner continues it. A node can store 32.
	Table string
	// TableMaxKeys and TableMaxBytes are its quota. The defaults are 65,536 keys, and 128 bytes per key.
	TableMaxKeys  uint32
	TableMaxBytes uint64
}

// nameArray converts a name. One that is too long gets no terminator, so the library rejects it.
func nameArray(name string) (array [C.SL_NAME_BYTES_MAX + 1]C.char) {
	copy(array[:], unsafe.Slice(cString(name), len(name)))
	return array
}

// names returns the candidates in the order of the library's indexes.
func (c *GroupConfig) names() []string {
	return append(append([]string{}, c.Candidates...), c.Retiring...)
}

func (c *GroupConfig) options() C.struct_sl_group_config {
	names := c.names()
	group := C.struct_sl_group_config{
		size_bytes:       C.sizeof_struct_sl_group_config,
		name:             nameArray(c.Name),
		preempt_delay_ns: C.uint64_t(c.PreemptDelay),
		candidate_count:  C.uint32_t(len(names)),
		table:            nameArray(c.Table),
		table_max_keys:   C.uint32_t(c.TableMaxKeys),
		table_max_bytes:  C.uint64_t(c.TableMaxBytes),
	}
	if c.QuorumOptional {
		group.quorum = C.SL_QUORUM_OPTIONAL
	}
	if c.StartIneligible {
		group.blockers = 1 << C.SL_GROUP_BLOCKER_APPLICATION
	}
	for i := 0; i < len(names) && i < len(group.candidates); i++ {
		group.candidates[i].name = nameArray(names[i])
		if i < len(c.Candidates) {
			group.candidates[i].priority = C.uint32_t(len(c.Candidates) - i)
		} else {
			group.retiring |= 1 << i
		}
	}
	return group
}

// failover returns nil if the node is neither a voter nor a candidate.
func (c *Config) failover(a *arena) *C.struct_sl_failover_config {
	if len(c.Voters)+len(c.Groups) == 0 {
		return nil
	}
	config := (*C.struct_sl_failover_config)(a.alloc(C.sizeof_struct_sl_failover_config))
	*config = C.struct_sl_failover_config{
		size_bytes:        C.sizeof_struct_sl_failover_config,
		lease_duration_ns: C.uint64_t(c.LeaseDuration),
		voters:            C.struct_sl_failover_voters{version: C.uint32_t(c.VotersVersion), count: C.uint32_t(len(c.Voters))},
		groups:            (*C.struct_sl_group_config)(a.alloc((len(c.Groups) + 1) * C.sizeof_struct_sl_group_config)),
		group_count:       C.uint32_t(len(c.Groups)),
	}
	C.set_clock(config)
	if c.VotersVersion == 0 {
		config.voters.version = 1
	}
	for i := 0; i < len(c.Voters) && i < len(config.voters.names); i++ {
		config.voters.names[i] = nameArray(c.Voters[i])
	}
	for i := range c.Groups {
		unsafe.Slice(config.groups, len(c.Groups))[i] = c.Groups[i].options()
	}
	return config
}

// Group is one of the node's failover groups. Its methods are safe for concurrent use. Once
// [Node.SetGroups] has deleted it, they behave as on a closed node.
type Group struct {
	node  *Node
	index C.uint32_t

	mu     sync.RWMutex      // keeps the lease's deadline from being freed during a read
	handle *C.struct_sl_node // guarded by mu; nil once the group is closed

	// changeMu keeps the library's group at index and the definition in step. It is separate from mu,
	// which Term.Sync can hold for long. Lock it after mu or node.mu.
	changeMu   sync.RWMutex
	definition atomic.Pointer[definition] // replaced under node.mu, and changeMu if the options differ

	termMu sync.Mutex // lock it before mu
	latest *Term      // guarded by termMu; nil before the first

	changed chan struct{} // wakes watch
	closing chan struct{} // ends watch
	terms   chan *Term    // yields the current term, and is closed after the last one has ended
}

// Group returns a group by name, or [ErrInvalid] if the node has no such group.
func (n *Node) Group(name string) (*Group, error) {
	if g := (*n.groups.Load())[name]; g != nil {
		return g, nil
	}
	return nil, newError("find group", ErrInvalid, "%q is not in Config.Groups, or in the latest SetGroups", name)
}

func (g *Group) op(verb string) string {
	return fmt.Sprintf("group %q: %s", g.definition.Load().name, verb)
}

// use calls a function while the group cannot change. The handle is nil if the group is closed or
// deleted, because another group may then have its index.
func (g *Group) use(function func(handle *C.struct_sl_node, d *definition)) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	g.changeMu.RLock()
	defer g.changeMu.RUnlock()
	if d := g.definition.Load(); d.deleted {
		function(nil, d)
	} else {
		function(g.handle, d)
	}
}

// call is like Node.call, but fails if the group is deleted.
func (g *Group) call(op string, function func() C.int) error {
	err := g.node.call(op, func(*C.char) C.int {
		if g.definition.Load().deleted {
			return -C.EBADF
		}
		return function()
	})
	if errors.Is(err, ErrClosed) {
		return g.closedError(op)
	}
	return err
}

func (g *Group) closedError(op string) error {
	if g.definition.Load().deleted {
		return newError(op, ErrClosed, "the group was deleted")
	}
	return newError(op, ErrClosed, "%v", ErrClosed)
}

func (g *Group) readLease(handle *C.struct_sl_node) C.struct_lease {
	return C.read_lease(handle, g.index)
}

func (g *Group) lease() (lease C.struct_lease) {
	g.use(func(handle *C.struct_sl_node, _ *definition) { lease = g.readLease(handle) })
	return lease
}

// wakeGroup handles an event about a group's owner.
func (n *Node) wakeGroup(name string) {
	if g := (*n.groups.Load())[name]; g != nil && len(g.changed) == 0 {
		g.changed <- struct{}{}
	}
}

// close returns once all terms have ended, and the group cannot use the agent.
func (g *Group) close() {
	g.mu.Lock()
	g.handle = nil
	g.mu.Unlock()
	close(g.closing)
	for range g.terms {
	}
}

func (n *Node) closeGroups() {
	n.groupsMu.Lock()
	defer n.groupsMu.Unlock()
	for _, g := range *n.groups.Load() {
		g.close()
	}
}

// findTerm returns the term with this number, which has ended unless it is the current one. It also
// ends the latest term if that is due.
func (g *Group) findTerm(number C.uint64_t) *Term {
	g.termMu.Lock()
	defer g.termMu.Unlock()
	if g.latest != nil {
		if g.latest.MayServe(); g.latest.number == number {
			return g.latest
		}
	}
	term := &Term{group: g, number: number}
	term.ctx, term.cancel = context.WithCancel(context.Background())
	if number == 0 {
		term.cancel()
		return term
	}
	var lease C.struct_lease
	g.use(func(handle *C.struct_sl_node, d *definition) { lease, term.tableID = g.readLease(handle), d.tableID })
	if term.check(lease) || lease.term == number {
		g.latest = term
	}
	return term
}

// abandon releases a lease whose Term has ended, because nothing would serve the group. That happens
// if a renewal is published only after a reader has seen the lease expire.
func (g *Group) abandon(term *Term) {
	g.use(func(handle *C.struct_sl_node, _ *definition) {
		if C.sl_group_term(handle, g.index) == term.number {
			C.sl_group_set_blocker(handle, 0, g.index, C.SL_GROUP_BLOCKER_CHECK_FAILED, true)
			C.sl_group_set_blocker(handle, 0, g.index, C.SL_GROUP_BLOCKER_CHECK_FAILED, false)
		}
	})
}

// watch begins and ends the group's terms until the group is closed.
func (g *Group) watch() {
	defer close(g.terms)
	for open := true; ; {
		lease, delay := g.lease(), recheckInterval
		left := time.Duration(lease.left_ns)
		if left <= 0 {
			lease.term = 0
		}
		term := g.findTerm(lease.term)
		if !open {
			return
		}
		var offer chan *Term
		if term.ctx.Err() == nil {
			if offer = g.terms; left < delay {
				delay = left
			}
		} else if lease.term != 0 {
			g.abandon(term)
		}
		select {
		case offer <- term:
		case <-g.changed:
		case _, open = <-g.closing:
		case <-time.After(delay):
		}
	}
}

// WaitOwned waits until this node owns the group, and returns the current term. A voter abstains for
// 4 seconds after it starts, so a new cluster has no owner until then.
func (g *Group) WaitOwned(ctx context.Context) (*Term, error) {
	for ctx.Err() == nil {
		select {
		case term, ok := <-g.terms:
			if !ok {
				return nil, g.closedError(g.op("wait"))
			}
			if term.MayServe() {
				return term, nil
			}
		case <-ctx.Done():
		}
	}
	return nil, fmt.Errorf("starling: %s: %w", g.op("wait"), ctx.Err())
}

// SetEligible says whether this node can serve the group. If it cannot, it releases the group at once,
// even without a successor, and does not request it. It still keeps its copy of the table.
func (g *Group) SetEligible(eligible bool) error {
	return g.call(g.op("set eligibility"), func() C.int {
		return C.sl_group_set_blocker(g.node.node, 0, g.index, C.SL_GROUP_BLOCKER_APPLICATION, C.bool(!eligible))
	})
}

// Move moves the group to a candidate, and waits until that is the owner or ctx is done. The owner
// keeps serving until the target is eligible and has the table, so no write is lost. Canceling ctx
// does not cancel a move that has begun.
//
// Any voter or candidate can call it. It returns [ErrUnreachable] if the target is not alive, and
// [ErrIneligible] if it cannot take over, and still cannot a second later.
func (g *Group) Move(ctx context.Context, to string) error {
	op := g.op("move to " + to)
	var invited time.Time
	invitations := 0
	return retry(ctx, op, func() error {
		if time.Since(invited) >= inviteInterval {
			var result C.int
			err := g.call(op, func() C.int {
				result = C.sl_group_move(g.node.node, 0, g.index, cString(to))
				return result
			})
			if result == -C.ENOENT || result == -C.EPERM {
				return newError(op, ErrInvalid, "the target must be one of %q, and this node a voter or a candidate",
					g.definition.Load().candidates())
			}
			if err != nil && result != -C.EALREADY {
				return err
			}
			invited = time.Now()
			invitations++
		}
		err := g.moveOutcome(op, to)
		if err != nil && invitations == 1 {
			return ErrBusy // a candidate that has just started may lack votes for a moment
		}
		return err
	})
}

// moveOutcome returns ErrBusy until a move has succeeded or failed.
func (g *Group) moveOutcome(op, to string) error {
	var report C.struct_sl_group_report
	var names []string
	g.use(func(handle *C.struct_sl_node, d *definition) { report, names = g.readLease(handle).report, d.names })
	for i, name := range names {
		if name == to && report.owner == C.uint64_t(i) {
			return nil
		}
		if name == to && report.ineligible>>i&1 != 0 {
			return newError(op, ErrIneligible, "%v; Status on that node gives the reason", ErrIneligible)
		}
	}
	return ErrBusy
}

// Term is one uninterrupted period for which this node owns a group. Once it has ended, it never
// resumes, even if the node gets the group back. Its methods are safe for concurrent use.
type Term struct {
	group   *Group
	number  C.uint64_t
	tableID C.uint64_t // 0 if the group has no table
	ctx     context.Context
	cancel  context.CancelFunc

	mu     sync.Mutex
	synced chan struct{} // guarded by mu; nil unless a goroutine waits for a standby
}

// Number returns the term's number. Unless the quorum is optional, it is higher than that of every
// earlier term of the group, so an external store can reject a former owner. After a voter has
// restarted, that depends on the nodes' clocks; see sl_group_term() in group.h.
func (t *Term) Number() uint64 { return uint64(t.number) }

// Context returns a context that is canceled when the term has ended or the node is closed. That
// happens slightly late, so check [Term.MayServe] before each action that only the owner may take.
func (t *Term) Context() context.Context { return t.ctx }

// MayServe reports whether the term lasts. It compares the lease with the clock, so it is also right
// immediately after the process or the host was suspended.
func (t *Term) MayServe() bool { return t.check(t.group.lease()) }

// check ends the term unless the lease belongs to it, and reports whether the term lasts.
func (t *Term) check(lease C.struct_lease) bool {
	if lease.left_ns <= 0 || lease.term != t.number {
		t.cancel()
	}
	return t.ctx.Err() == nil
}
