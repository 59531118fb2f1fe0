// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/agent.h>
import "C"

import (
	"context"
	"strconv"
	"syscall"
	"unsafe"
)

// MaxMessage is the longest payload of Send, in bytes.
const MaxMessage = C.SL_MESSAGE_BYTES_MAX

// bytes returns a copy, because cgo refuses a slice that lies in a struct with pointers.
func bytes(b []byte) unsafe.Pointer { return unsafe.Pointer(&append(b[:len(b):len(b)], 0)[0]) }

// Set sets a key of this node to up to 1,024 bytes, which all members can read.
// The key and the value must also fit in one packet.
func (n *Node) Set(key string, value []byte) error {
	defer n.lock().Unlock()
	return check("set "+key, C.sl_node_set(n.node, 0, text(key), bytes(value), C.size_t(len(value)), 0))
}

// Delete deletes a key of this node.
func (n *Node) Delete(key string) error {
	defer n.lock().Unlock()
	return check("delete "+key, C.sl_node_unset(n.node, 0, text(key)))
}

// Get returns the value of a member's key, if it has one. Numbers come as decimal text. The
// values of a member that is gone stay until it is forgotten.
func (n *Node) Get(member, key string) ([]byte, bool) {
	defer n.lock().Unlock()
	var number C.int64_t
	room := unsafe.Pointer(new([C.SL_VALUE_BYTES_MAX]byte))
	if size := C.sl_node_get(n.node, n.id(member), text(key), room, C.SL_VALUE_BYTES_MAX); size >= 0 {
		return C.GoBytes(room, size), true
	} else if C.sl_node_get_number(n.node, n.id(member), text(key), &number) == 0 {
		return strconv.AppendInt(nil, int64(number), 10), true
	}
	return nil, false
}

// Keys returns a member's keys, in no particular order.
func (n *Node) Keys(member string) (keys []string) {
	defer n.lock().Unlock()
	var room [][C.SL_VALUE_NAME_BYTES_MAX + 1]C.char
	count := C.uint(16)
	for int(count) > len(room) {
		room = make([][C.SL_VALUE_NAME_BYTES_MAX + 1]C.char, count)
		count = C.sl_node_list_values(n.node, n.id(member), &room[0], count)
	}
	for i := range room[:count] {
		keys = append(keys, C.GoString(&room[i][0]))
	}
	return keys
}

// Drain takes this node out of the pools of all members, or puts it back. It stays a member.
func (n *Node) Drain(drains bool) error {
	defer n.lock().Unlock()
	return check("drain", C.sl_node_drain(n.node, 0, C.bool(drains)))
}

// Announce sends up to 512 bytes, which each member reports once as an event of type User.
func (n *Node) Announce(name string, payload []byte) error {
	defer n.lock().Unlock()
	result := C.sl_node_send_event(n.node, 0, text(name), bytes(payload), C.size_t(len(payload)))
	return check("announce "+name, result)
}

// Send sends one datagram to a member, which delivers it on its Messages channel, unless it is
// lost. It waits until the member's address has answered, and the byte budget has room (18 KB/s).
// The sender's name is proven only where members sign. A message can come twice.
func (n *Node) Send(ctx context.Context, member string, payload []byte) error {
	return retry(ctx, syscall.EAGAIN, func() error {
		defer n.lock().Unlock()
		result := C.sl_node_send(n.node, 0, n.id(member), bytes(payload), C.size_t(len(payload)), 0)
		return check("send to "+member, result)
	})
}
