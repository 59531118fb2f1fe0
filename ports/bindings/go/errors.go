// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/sizes.h>
import "C"

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

// Test for these errors with errors.Is. The errors that the package returns add the details.
var (
	ErrInvalid = errors.New("invalid argument")
	ErrClosed  = errors.New("node is closed")
	ErrFailed  = errors.New("node was disabled by an internal error; close it and start a new one")
	ErrBusy    = errors.New("node is temporarily busy; try again")

	// ErrUnreachable means that a message's recipient is gone, or that no seed replies. A wrong key or
	// cluster name also causes the latter, because members drop such packets silently.
	ErrUnreachable     = errors.New("peer is unreachable")
	ErrUnknownKey      = errors.New("cluster encrypts with a key that this node lacks")
	ErrSigningMismatch = errors.New("this node and the other members differ in signing or in their authority")
	ErrNameTaken       = errors.New("a live member already uses this node's name")

	ErrNoMember = errors.New("no such member")
	ErrTooLarge = errors.New("payload is too large")
	ErrQuota    = errors.New("quota exceeded")

	ErrTermEnded  = errors.New("this node's term as the group's owner has ended")
	ErrNoStandby  = errors.New("no other candidate can serve one of this node's groups")
	ErrIneligible = errors.New("the candidate is ineligible, is drained, or lacks votes")
	ErrInUse      = errors.New("the change would drop a candidate that still takes part, or discard a table with keys")
	ErrTableGone  = errors.New("this node no longer stores the table")

	// ErrUndelivered means that the node has left, but its latest values or events may be lost.
	ErrUndelivered = errors.New("changes were not delivered")
)

// causes maps the library's error codes to Go errors. An entry's message is used if the library
// provides none. If the entry has no message either, the text of its Go error is used.
var causes = map[syscall.Errno]struct {
	kind    error
	message string
}{
	syscall.EINVAL:          {ErrInvalid, "a key or an event name must be 1 to 63 bytes, and for a tag or event, UTF-8 without control characters"},
	syscall.EPERM:           {ErrInvalid, `keys that start with "starling/" are reserved`},
	syscall.ENOTSUP:         {ErrInvalid, "max_kv_keys or max_events is 0 in Config.Settings, which disables this call"},
	syscall.EBADF:           {kind: ErrClosed},
	syscall.ESHUTDOWN:       {kind: ErrClosed},
	syscall.ENOTRECOVERABLE: {kind: ErrFailed},
	syscall.EAGAIN:          {kind: ErrBusy},
	syscall.ETIMEDOUT:       {kind: ErrBusy},
	syscall.EINPROGRESS:     {kind: ErrBusy},
	syscall.EHOSTUNREACH:    {ErrUnreachable, "the member is dead, has left, is revoked, or uses another IP family"},
	syscall.ENOKEY:          {kind: ErrUnknownKey},
	syscall.EKEYREJECTED:    {kind: ErrSigningMismatch},
	syscall.EEXIST:          {kind: ErrNameTaken},
	syscall.ENXIO:           {kind: ErrNoMember},
	syscall.EMSGSIZE:        {ErrTooLarge, "the key or name and its contents do not fit in one packet"},
	syscall.EDQUOT:          {ErrQuota, "this node or the table has too many values or recent events; see Config.Settings and GroupConfig"},
	syscall.ESTALE:          {kind: ErrTermEnded},
	syscall.EBUSY:           {kind: ErrNoStandby},
	syscall.EHOSTDOWN:       {ErrNoStandby, "no standby is running, or it is being refilled, so only this node has the writes"},
	syscall.ENOENT:          {kind: ErrTableGone},
	syscall.ENODATA:         {kind: ErrBusy},
	syscall.EMFILE:          {ErrQuota, "this node already has 256 subscriptions; close one"},
	syscall.ENOSPC:          {ErrQuota, "the cluster has too many values or recent events; see Config.Settings"},
}

type opError struct {
	op, message string
	kind        error
}

func (e *opError) Error() string { return "starling: " + e.op + ": " + e.message }
func (e *opError) Unwrap() error { return e.kind }

func newError(op string, kind error, format string, args ...any) error {
	return &opError{op, fmt.Sprintf(format, args...), kind}
}

func checkSize(op string, payload []byte, limit int) error {
	if len(payload) > limit {
		return newError(op, ErrTooLarge, "%d bytes exceed the limit of %d", len(payload), limit)
	}
	return nil
}

// errbuf receives an error message from the library.
type errbuf [C.SL_ERRBUF_SIZE]C.char

func (b *errbuf) String() string { return fieldNames.Replace(C.GoString(&b[0])) }

// startError converts a startup failure to an error. It does not use the causes table, because at
// startup, codes such as ENOENT come from the operating system.
func startError(result C.int, message *errbuf) error {
	var kind error = syscall.Errno(-result)
	if kind == syscall.EINVAL {
		kind = ErrInvalid
	}
	return &opError{"start", message.String(), kind}
}

// call runs a library function under the mutex, and converts its result and message to an error.
func (n *Node) call(op string, function func(message *C.char) C.int) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	var message errbuf
	return callError(op, function(&message[0]), &message)
}

func callError(op string, result C.int, message *errbuf) error {
	if result >= 0 {
		return nil
	}
	cause, known := causes[syscall.Errno(-result)]
	if !known {
		cause.kind = syscall.Errno(-result)
	}
	if message[0] != 0 {
		cause.message = message.String()
	} else if cause.message == "" {
		cause.message = cause.kind.Error()
	}
	return &opError{op, cause.message, cause.kind}
}

// retry repeats an attempt while it returns ErrBusy. It polls because a context cannot interrupt a
// blocking C call.
func retry(ctx context.Context, op string, attempt func() error) error {
	const maxDelay = 32 * time.Millisecond
	for delay := time.Millisecond; ctx.Err() == nil; {
		if err := attempt(); !errors.Is(err, ErrBusy) {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(delay):
		}
		if delay < maxDelay {
			delay *= 2
		}
	}
	return fmt.Errorf("starling: %s: %w", op, ctx.Err())
}
