// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/agent.h>
// // Takes the pool as a number, because cgo allocates when it checks a pointer to an opaque type.
// static uint64_t pick(uintptr_t pool, uint64_t key) { return sl_pool_pick_id((void *)pool, key); }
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
	m := C.struct_sl_member{size_bytes: C.sizeof_struct_sl_member}
	if !C.sl_node_member(n.node, n.id(name), &m) {
		return Member{}, false
	}
	return memberOf(&m), true
}

// Members returns all known members: also this one, and those that are not up.
func (n *Node) Members() (all []Member) {
	defer n.lock().Unlock()
	const size = 64
	page := [size]C.struct_sl_member{{size_bytes: C.sizeof_struct_sl_member}}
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
	handle *C.struct_sl_pool
}

// NewPool makes a pool, which lasts until Close.
func (n *Node) NewPool(c PoolConfig) (*Pool, error) {
	defer n.lock().Unlock()
	var a arena
	defer a.free()
	options := C.struct_sl_pool_options{size_bytes: C.sizeof_struct_sl_pool_options,
		zone: a.optional(c.Zone), tag: a.optional(c.Tag), include_self: C.bool(!c.WithoutSelf)}
	var handle *C.struct_sl_pool
	if result := C.sl_pool_create(n.node, &options, &handle); result != 0 {
		return nil, check("new pool", result)
	}
	return &Pool{n, handle}, nil
}

// Pick returns the name of the member for a key, such as a job's number or a hash of its name,
// unless the pool is empty. It allocates only when it first returns a member.
func (p *Pool) Pick(key uint64) (name string, ok bool) {
	n := p.node
	defer n.lock().Unlock()
	id := C.pick(C.uintptr_t(uintptr(unsafe.Pointer(p.handle))), C.uint64_t(key))
	if name, ok = n.names[id]; ok || id == 0 {
		return name, ok
	}
	m := C.struct_sl_member{size_bytes: C.sizeof_struct_sl_member}
	if !C.sl_node_member(n.node, id, &m) {
		return "", false
	}
	if len(n.names) >= 1<<18 { // most of these are long gone
		n.names = map[C.uint64_t]string{}
	}
	n.names[id] = C.GoString(&m.name[0])
	return n.names[id], true
}
