// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/members.h>
import "C"

import (
	"net/netip"
	"time"
)

// Status is the failure detector's verdict on a member. To route traffic, use Member.Up instead.
type Status uint32

// The statuses of a member.
const (
	StatusUnknown Status = C.SL_MEMBER_UNKNOWN // not a known member
	StatusAlive   Status = C.SL_MEMBER_ALIVE   // not suspected of having failed
	StatusSuspect Status = C.SL_MEMBER_SUSPECT // failed a probe, but can still refute the suspicion
	StatusDead    Status = C.SL_MEMBER_DEAD    // declared dead
	StatusLeft    Status = C.SL_MEMBER_LEFT    // left gracefully, or was removed by an operator
)

// String returns the name of the status, such as "alive".
func (s Status) String() string { return C.GoString(C.sl_liveness_name(C.uint32_t(s))) }

// Member is a snapshot of a cluster member. [Node.Tags] returns its tags.
type Member struct {
	Name   string
	Zone   string
	Addr   netip.AddrPort // gossip address; IPv4 if the member has both families
	Status Status
	// Up reports whether the member should receive traffic: it is alive or only suspected, is
	// reachable, is not draining or revoked, and its tags have arrived.
	Up bool
}

func goMember(m *C.struct_sl_member) Member {
	addr := goAddr(&m.v4)
	if !addr.IsValid() {
		addr = goAddr(&m.v6)
	}
	return Member{
		Name:   C.GoString(&m.name[0]),
		Zone:   C.GoString(&m.zone[0]),
		Addr:   addr,
		Status: Status(m.status),
		Up:     bool(m.is_up),
	}
}

// memberID returns the ID for a member name.
func (n *Node) memberID(name string) C.uint64_t { return C.sl_node_member_id(n.node, cString(name)) }

// memberByID looks up a member.
func (n *Node) memberByID(id C.uint64_t) (Member, bool) {
	m := C.struct_sl_member{size_bytes: C.sizeof_struct_sl_member}
	if !C.sl_node_member(n.node, id, &m) {
		return Member{}, false
	}
	return goMember(&m), true
}

// Member looks up a member by name. It also finds members that recently died or left.
func (n *Node) Member(name string) (Member, bool) {
	return n.memberByID(n.memberID(name))
}

// MemberRTT returns the smoothed round-trip time of this node's probes to a member. It reports
// false for this node, and for a member that is not live or has not been measured yet.
func (n *Node) MemberRTT(name string) (time.Duration, bool) {
	m := C.struct_sl_member{size_bytes: C.sizeof_struct_sl_member}
	C.sl_node_member(n.node, n.memberID(name), &m)
	return time.Duration(m.rtt_ns), m.rtt_ns != 0
}

// LocalMember returns this node as a member, even after it is closed.
func (n *Node) LocalMember() Member {
	if self, ok := n.memberByID(n.memberID(n.name)); ok {
		return self
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lastSelf
}

// Members returns the members that are alive or suspected, including this node, in no particular
// order. Check Member.Up before you send traffic to one.
func (n *Node) Members() []Member {
	const pageSize = 64
	page := [pageSize]C.struct_sl_member{{size_bytes: C.sizeof_struct_sl_member}}
	var members []Member
	for count := C.int(pageSize); count == pageSize; {
		count = C.sl_node_members(n.node, page[pageSize-1].id, &page[0], pageSize)
		for i := 0; i < int(count); i++ { // count is negative once the node is closed
			if m := goMember(&page[i]); m.Status == StatusAlive || m.Status == StatusSuspect {
				members = append(members, m)
			}
		}
	}
	return members
}
