// SPDX-License-Identifier: BSD-3-Clause

// Package starling makes a program a member of a Starling cluster: it learns who is up, shares
// values, sends messages, and divides work. It links libstarling, which pkg-config must find.
//
// All methods are safe for concurrent use. The protocol runs on a thread of the library, so the
// garbage collector does not delay it. Errors wrap the syscall.Errno that the C headers describe.
package starling

// #cgo pkg-config: starling
// #include <stdlib.h>
// #include <string.h>
// #include <starling/agent.h>
import "C"

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// Errors to compare with errors.Is.
var (
	ErrNoAnswer   error = syscall.EHOSTUNREACH // no seed answers, or a receiver is gone
	ErrUnknownKey error = syscall.ENOKEY       // members seal with a key that this node lacks
	ErrUnsigned   error = syscall.EKEYREJECTED // members do not sign, or under another authority
	ErrNameTaken  error = syscall.EEXIST
	ErrNoMember   error = syscall.ENXIO
	ErrClosed     error = syscall.ESHUTDOWN
)

// Config describes a node. It needs Cluster, Name, and either KeyFile or Insecure.
type Config struct {
	Cluster    string   // equal at all members
	Name       string   // unique in the cluster
	Seeds      []string // addresses or DNS names, with or without a port; none begins a cluster
	KeyFile    string   // made by `starling keygen`; the node follows its changes
	Insecure   bool     // frames are neither encrypted nor authenticated
	Listen     string   // host:port; by default the machine's main address, and port 7947
	Advertise  string   // host:port at which others reach the node, if a router translates Listen
	Zone       string   // failure domain
	Tags       []string // such as "role=cache"; they are the keys that begin with "tag/"
	Watch      string   // only keys with this prefix cause events of type Value
	Profile    string   // "lan" (the default), "wan", "edge" or "metered"; equal at all members
	MaxMembers uint32   // by default 16,384

	// The contents of files that `starling cert` makes, if members sign.
	NodeKey, Authority, Certificate string

	// Log gets each line with its level: "error", "warning" or "notice". Events wait while it
	// runs, and it must not call Close. Nil discards the lines.
	Log func(level, text string)
}

// Node is this program's member of a cluster.
type Node struct {
	events   chan Event
	messages chan Event
	drained  chan struct{} // closed after the last event
	losing   bool          // the newest event is Lost; only put uses it
	closing  sync.Once

	mutex sync.Mutex         // guards all below
	agent *C.struct_sl_agent // nil after Close, like node; the library refuses calls with nil
	node  *C.struct_sl_node
	names map[C.uint64_t]string // by id, so that Pick allocates nothing
}

type failure struct {
	text  string
	errno syscall.Errno
}

func (f failure) Error() string { return "starling: " + f.text }
func (f failure) Unwrap() error { return f.errno }

// reasons replaces the system's texts, which speak of disks, files and devices.
var reasons = map[syscall.Errno]string{
	syscall.ESHUTDOWN:    "the node is closed",
	syscall.ENXIO:        "there is no such member",
	syscall.EHOSTUNREACH: "the member is gone, or has no address of this node's IP family",
	syscall.ENOENT:       "this node has no such key",
	syscall.EPERM:        "keys that begin with starling/ are reserved",
	syscall.EINVAL:       "a name is malformed, or it or a value is too long",
	syscall.EDQUOT:       "this node has reached its limit of keys, or of recent announcements",
	syscall.ENOSPC:       "the cluster has reached its limit of keys, or of recent announcements",
	syscall.EMFILE:       "this node has 16 pools already",
}

// check turns a result of the library into an error.
func check(action string, result C.int) error {
	errno := syscall.Errno(-result)
	if result >= 0 {
		return nil
	} else if errno == syscall.EBADF {
		errno = syscall.ESHUTDOWN
	}
	if reason, ok := reasons[errno]; ok {
		return failure{action + ": " + reason, errno}
	}
	return failure{action + ": " + errno.Error(), errno}
}

// retry repeats a call while it fails with the error `pending`.
func retry(ctx context.Context, pending error, call func() error) error {
	for ctx.Err() == nil {
		if err := call(); !errors.Is(err, pending) {
			return err
		}
		time.Sleep(5 * time.Millisecond)
	}
	return ctx.Err()
}

// text returns a C string in Go's memory. A zero byte would cut it short, so it becomes a control
// character, which the library refuses in names and keys.
func text(s string) *C.char {
	return (*C.char)(unsafe.Pointer(&[]byte(strings.ReplaceAll(s, "\x00", "\x01") + "\x00")[0]))
}

// arena is C memory for the options, because cgo forbids pointers to Go's memory in them.
type arena []unsafe.Pointer

func (a *arena) zeros(size int) unsafe.Pointer {
	*a = append(*a, C.CBytes(make([]byte, size)))
	return (*a)[len(*a)-1]
}

func (a *arena) text(s string) *C.char { return C.strcpy((*C.char)(a.zeros(len(s)+1)), text(s)) }

func (a *arena) optional(s string) *C.char {
	if s == "" {
		return nil
	}
	return a.text(s)
}

func (a *arena) free() {
	for _, memory := range *a {
		C.free(memory)
	}
}

func (c *Config) options(a *arena) *C.struct_sl_agent_options {
	node := (*C.struct_sl_node_options)(a.zeros(C.sizeof_struct_sl_node_options))
	*node = C.struct_sl_node_options{
		size_bytes: C.sizeof_struct_sl_node_options, max_members: C.uint32_t(c.MaxMembers),
		cluster: a.optional(c.Cluster), name: a.optional(c.Name), zone: a.optional(c.Zone),
		profile: a.optional(c.Profile), watch: a.text(c.Watch), node_key: a.optional(c.NodeKey),
		authority_key: a.optional(c.Authority), certificate: a.optional(c.Certificate),
	}
	seeds := (**C.char)(a.zeros((len(c.Seeds) + 1) * C.sizeof_uintptr_t))
	for i, seed := range c.Seeds {
		unsafe.Slice(seeds, len(c.Seeds))[i] = a.text(seed)
	}
	options := C.struct_sl_agent_options{
		size_bytes: C.sizeof_struct_sl_agent_options, node: node, seeds: seeds,
		listen: a.optional(c.Listen), advertise: a.optional(c.Advertise),
		key_file: a.optional(c.KeyFile), tags: a.optional(strings.Join(c.Tags, ",")),
	}
	if c.Insecure {
		options.is_insecure = true
	}
	return &options
}

// Start starts a node. It asks its seeds in the background until it has joined, or is closed.
func Start(config Config) (*Node, error) {
	var memory arena
	defer memory.free()
	var agent *C.struct_sl_agent
	var why [C.SL_ERRBUF_SIZE]C.char
	if result := C.sl_agent_start(config.options(&memory), &agent, &why[0]); result != 0 {
		return nil, failure{C.GoString(&why[0]), syscall.Errno(-result)}
	}
	n := &Node{agent: agent, node: C.sl_agent_node(agent), names: map[C.uint64_t]string{},
		events: make(chan Event, 4096), messages: make(chan Event, 4096), drained: make(chan struct{})}
	go n.readEvents(config.Log)
	return n, nil
}

// WaitJoined waits until the node has joined, or knows why it cannot: ErrNoAnswer or ErrUnknownKey
// after 3 s, ErrUnsigned or ErrNameTaken. The node keeps trying, so a later call may succeed.
func (n *Node) WaitJoined(ctx context.Context) error {
	return retry(ctx, syscall.EINPROGRESS, func() error {
		defer n.lock().Unlock()
		var why [C.SL_ERRBUF_SIZE]C.char
		result := C.sl_agent_wait_joined(n.agent, 0, &why[0])
		if why[0] == 0 {
			return check("join", result)
		}
		return failure{C.GoString(&why[0]), syscall.Errno(-result)}
	})
}

// SetCertificate renews the node's certificate without a restart. The new one must be valid now,
// and for the same key, cluster, name, and zone. Config.Log gets a daily warning in the last 30 days.
func (n *Node) SetCertificate(certificate string) error {
	defer n.lock().Unlock()
	var why [C.SL_ERRBUF_SIZE]C.char
	result := C.sl_node_set_certificate(n.node, text(certificate), &why[0])
	if why[0] == 0 {
		return check("set certificate", result)
	}
	return failure{C.GoString(&why[0]), syscall.Errno(-result)}
}

// Close leaves the cluster, which takes 5 s at most, and frees the node. Afterwards changes fail
// with ErrClosed, and reads find nothing. It always returns nil.
func (n *Node) Close() error {
	n.closing.Do(func() {
		C.sl_agent_stop(n.agent, 5000)
		<-n.drained
		defer n.lock().Unlock()
		C.sl_agent_destroy(n.agent)
		n.agent, n.node = nil, nil
	})
	return nil
}

func (n *Node) lock() *sync.Mutex {
	n.mutex.Lock()
	return &n.mutex
}
