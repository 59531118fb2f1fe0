// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/state.h>
import "C"

import (
	"context"
	"sort"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

const (
	// MaxValueSize is the maximum length of a value: 1,024 bytes. A value and its key must also fit
	// in one packet.
	MaxValueSize = C.SL_VALUE_BYTES_MAX
	// MaxTTL is the longest TTL that Node.SetWithTTL accepts.
	MaxTTL = 24 * 24 * time.Hour
	// TagPrefix marks the values that are tags. To change the tag "role", set TagPrefix+"role".
	TagPrefix = "tag/"
)

// Set publishes a value of this node, which all members can eventually read. The value is lost when
// this node restarts. Errors include [ErrTooLarge], [ErrQuota], and [ErrBusy].
//
// The key has 1 to 63 bytes, which need not be text unless it starts with [TagPrefix].
func (n *Node) Set(key string, value []byte) error { return n.set(key, value, 0) }

// SetWithTTL is like [Node.Set], but the value expires after ttl unless you set it again.
func (n *Node) SetWithTTL(key string, value []byte, ttl time.Duration) error {
	if ttl <= 0 || ttl > MaxTTL {
		return newError("set "+strconv.Quote(key), ErrInvalid, "TTL %v must be positive and at most %v", ttl, MaxTTL)
	}
	return n.set(key, value, ttl)
}

func (n *Node) set(key string, value []byte, ttl time.Duration) error {
	op := "set " + strconv.Quote(key)
	if err := checkSize(op, value, MaxValueSize); err != nil {
		return err
	}
	return n.call(op, func(*C.char) C.int {
		return C.sl_node_set(n.node, 0, cBytes([]byte(key)), C.size_t(len(key)),
			cBytes(value), C.size_t(len(value)), C.uint64_t(ttl))
	})
}

// Delete deletes a value of this node. It also succeeds if there is none.
func (n *Node) Delete(key string) error {
	return n.call("delete "+strconv.Quote(key), func(*C.char) C.int {
		return C.sl_node_delete(n.node, 0, cBytes([]byte(key)), C.size_t(len(key)))
	})
}

// Get reads a member's value from the local view.
// Except for tags, values can arrive after the member's [EventUp].
func (n *Node) Get(member, key string) ([]byte, bool) { return n.get(n.memberID(member), key) }

func (n *Node) get(id C.uint64_t, key string) ([]byte, bool) {
	cKey, keySize := cBytes([]byte(key)), C.size_t(len(key))
	buffer := unsafe.Pointer(new([MaxValueSize]byte))
	if size := C.sl_node_get(n.node, id, cKey, keySize, buffer, MaxValueSize); size >= 0 {
		return C.GoBytes(buffer, size), true
	}
	return nil, false
}

// Keys returns the sorted keys of a member, including those of its tags.
func (n *Node) Keys(member string) []string { return n.listKeys(n.memberID(member)) }

func (n *Node) listKeys(id C.uint64_t) []string {
	type element = C.struct_sl_key
	list := readAll(element{size_bytes: C.sizeof_struct_sl_key}, 16, func(array *element, capacity C.uint) int {
		return int(C.sl_node_list_keys(n.node, id, 0, array, capacity))
	})
	var keys []string
	for i := range list {
		keys = append(keys, C.GoStringN(&list[i].bytes[0], C.int(list[i].length_bytes)))
	}
	sort.Strings(keys)
	return keys
}

// WaitSynchronized waits until this node has fetched the values that live members had when it joined.
// Until then, a value that [Node.Get] does not find may exist in the cluster.
func (n *Node) WaitSynchronized(ctx context.Context) error {
	const op = "wait for values"
	return retry(ctx, op, func() error {
		return n.call(op, func(*C.char) C.int {
			if n.agent == nil {
				return -C.int(syscall.EBADF)
			}
			if !C.sl_node_is_synchronized(n.node) {
				return -C.int(syscall.EAGAIN)
			}
			return 0
		})
	})
}

// Tags returns a copy of a member's tags. The cost grows with the number of the member's values; to
// read a single tag, use [Node.Get] with [TagPrefix].
func (n *Node) Tags(member string) map[string]string {
	tags := map[string]string{}
	for _, key := range n.Keys(member) {
		if !strings.HasPrefix(key, TagPrefix) {
			continue
		}
		if value, ok := n.Get(member, key); ok {
			tags[strings.TrimPrefix(key, TagPrefix)] = string(value)
		}
	}
	return tags
}
