// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/agent.h>
// // Takes the agent as a number, because cgo allocates when it checks a pointer to an opaque type.
// static uint64_t pick(uintptr_t a, int pool, uint64_t key) { return sl_agent_pick((void *)a, pool, key); }
import "C"

import (
	"net/netip"
	"unsafe"
)

// Member is a copy of what a node knows of a member.
type Member struct {
	Name, Zone string
	Addr       netip.AddrPort // of its gossip; IPv4 if it has both families
	Up         bool           // it may get traffic
}

func memberOf(m *C.struct_sl_member) Member {
	at := &m.v4
	if at.port == 0 {
		at = &m.v6
	}
	ip := netip.AddrFrom16(*(*[16]byte)(unsafe.Pointer(&at.ip))).Unmap()
	addr := netip.AddrPortFrom(ip, uint16(at.port))
	return Member{C.GoString(&m.name[0]), C.GoString(&m.zone[0]), addr, bool(m.is_up)}
}

func (n *Node) id(name string) C.uint64_t { return C.sl_node_member_id(n.node, text(name)) }

// Member returns the member with this name, if the node knows one.
func (n *Node) Member(name string) (Member, bool) {
	defer n.lock().Unlock()
	var m C.struct_sl_member
	if !C.sl_node_member(n.node, n.id(name), &m) {
		return Member{}, false
	}
	return memberOf(&m), true
}

// Members returns all known members: also this one, and those that are not up.
func (n *Node) Members() (all []Member) {
	defer n.lock().Unlock()
	const size = 64
	var page [size]C.struct_sl_member
	for found := C.uint(size); found == size; {
		found = C.sl_node_members(n.node, page[size-1].id, &page[0], size)
		for i := range page[:found] {
			all = append(all, memberOf(&page[i]))
		}
	}
	return all
}

// PoolConfig selects among the members that are up. The zero value selects all of them.
type PoolConfig struct {
	Zone, Tag   string // such as "west" and "role=cache"
	WithoutSelf bool
}

// Pool divides keys among members. All nodes choose the same member for a key, and when one comes
// or goes, nearly all other keys stay. A node is in no pool until it has joined.
type Pool struct {
	node   *Node
	number C.int
}

// NewPool makes a pool, which lasts until Close. A node can have 16.
func (n *Node) NewPool(c PoolConfig) (*Pool, error) {
	defer n.lock().Unlock()
	var a arena
	defer a.free()
	number := C.sl_agent_pool(n.agent, a.optional(c.Zone), a.optional(c.Tag), C.bool(!c.WithoutSelf))
	if number < 0 {
		return nil, check("new pool", number)
	}
	return &Pool{n, number}, nil
}

// Pick returns the name of the member for a key, such as a job's number or a hash of its name,
// unless the pool is empty. It allocates only when it first returns a member.
func (p *Pool) Pick(key uint64) (name string, ok bool) {
	n := p.node
	defer n.lock().Unlock()
	id := C.pick(C.uintptr_t(uintptr(unsafe.Pointer(n.agent))), p.number, C.uint64_t(key))
	if name, ok = n.names[id]; ok || id == 0 {
		return name, ok
	}
	var m C.struct_sl_member
	if !C.sl_node_member(n.node, id, &m) {
		return "", false
	}
	if len(n.names) >= 1<<18 { // most of these are long gone
		n.names = map[C.uint64_t]string{}
	}
	n.names[id] = C.GoString(&m.name[0])
	return n.names[id], true
}
