// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/pool.h>
// // The pool is passed as an integer, because cgo allocates when it checks an opaque pointer.
// static uint64_t pick(uintptr_t pool, uint64_t hash) {
// 	struct sl_pool_member member = {.size_bytes = sizeof(member)};
// 	sl_pool_pick((void *)pool, hash, &member, 1);
// 	return member.id;
// }
import "C"

import (
	"errors"
	"unsafe"
)

// nameCacheSize is four times the default of max_members, so that few names share an entry.
const nameCacheSize = 1 << 16

// nameEntry is an immutable entry of a node's direct-mapped cache of member names.
type nameEntry struct {
	id   C.uint64_t
	name string
}

// PoolConfig selects the members of a pool. The zero value selects all members that are up.
type PoolConfig struct {
	Zone        string // include only members in this zone
	Tag         string // include only members with this tag, such as "role=cache"
	ExcludeSelf bool   // never pick the local node
	Fallback    bool   // if no member is up, use those whose health checks fail
	// TableSize is the size of the lookup table: a prime that is the same on all nodes, and at least
	// four times the number of members. The default is 65,537.
	TableSize uint32
}

// Pool maps hashes to members with Maglev consistent hashing. Nodes with the same view pick the same
// member, and nearly all other hashes keep their member when one is added or removed.
//
// A pool updates itself, and is empty until the node has joined. If it does not contain the local
// node, it keeps its members while none at all responds, because the fault is then probably local.
type Pool struct {
	node   *Node
	handle *C.struct_sl_pool // the library treats a destroyed pool as empty
}

// NewPool creates a pool, which uses about 4 MB until it or the node is closed.
func (n *Node) NewPool(config PoolConfig) (*Pool, error) {
	const op = "create pool"
	var memory arena
	defer memory.free()
	options := C.struct_sl_pool_options{
		size_bytes:   C.sizeof_struct_sl_pool_options,
		zone:         memory.optional([]byte(config.Zone)),
		tag:          memory.optional([]byte(config.Tag)),
		table_size:   C.uint32_t(config.TableSize),
		include_self: C.bool(!config.ExcludeSelf),
		fallback:     C.bool(config.Fallback),
	}
	var handle *C.struct_sl_pool
	err := n.call(op, func(*C.char) C.int { return C.sl_pool_create(n.node, &options, &handle) })
	if errors.Is(err, ErrInvalid) {
		return nil, newError(op, ErrInvalid,
			"invalid %+v: expected a Zone of up to %d bytes, a Tag like NAME=VALUE, and a prime TableSize up to %d",
			config, C.SL_ZONE_BYTES_MAX, C.SL_POOL_TABLE_SIZE_MAX)
	}
	if err != nil {
		return nil, err
	}
	return &Pool{n, handle}, nil
}

// Pick returns the name of the member for a hash or job number, or false if the pool is empty. It
// takes constant time, and allocates only if the name is not cached.
func (p *Pool) Pick(hash uint64) (name string, ok bool) {
	return p.node.cachedName(C.pick(C.uintptr_t(uintptr(unsafe.Pointer(p.handle))), C.uint64_t(hash)))
}

// PickN returns the names of up to count distinct members for a hash, for example to place replicas.
// The first is the result of [Pool.Pick]. The cost grows with the size of the pool.
func (p *Pool) PickN(hash uint64, count int) []string {
	if size := int(C.sl_pool_members(p.handle, 0, nil, 0)); count > size {
		count = size
	}
	if count <= 0 {
		return nil
	}
	members := make([]C.struct_sl_pool_member, count)
	members[0].size_bytes = C.sizeof_struct_sl_pool_member
	found := C.sl_pool_pick(p.handle, C.uint64_t(hash), &members[0], C.uint(count))
	if found < 0 { // the pool was closed meanwhile
		return nil
	}
	names := make([]string, 0, found)
	for _, member := range members[:found] {
		if name, ok := p.node.cachedName(member.id); ok {
			names = append(names, name)
		}
	}
	return names
}

// Close frees the pool, which is empty afterward. It is safe to call more than once.
func (p *Pool) Close() {
	p.node.mu.Lock()
	defer p.node.mu.Unlock()
	C.sl_pool_destroy(p.handle)
}

// cachedName returns a member's name. Cache entries never need to be invalidated, because an ID is a
// hash of the name.
func (n *Node) cachedName(id C.uint64_t) (string, bool) {
	if id == 0 {
		return "", false
	}
	slot := &n.names[id%nameCacheSize]
	if entry := slot.Load(); entry != nil && entry.id == id {
		return entry.name, true
	}
	member, ok := n.memberByID(id)
	if ok {
		slot.Store(&nameEntry{id, member.Name})
	}
	return member.Name, ok
}
