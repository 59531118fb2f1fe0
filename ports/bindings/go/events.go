// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/agent.h>
import "C"

import (
	"context"
	"log"
	"net/netip"
	"strconv"
	"time"
	"unsafe"
)

const (
	// MaxMessageSize is the maximum payload of Node.Send: 512 bytes.
	MaxMessageSize = C.SL_MESSAGE_BYTES_MAX
	// MaxEventSize is the maximum payload of Node.SendEvent: 512 bytes.
	MaxEventSize = C.SL_USER_EVENT_BYTES_MAX

	queueSize = 4096
)

// EventType is an event's name, as starling-alarms(7) lists it. Ignore types that you do not know.
type EventType string

// The most common event types.
const (
	EventUp      EventType = "up"      // the member, possibly this node, should now receive traffic
	EventDown    EventType = "down"    // the member died, left, is draining, or is unreachable
	EventUpdated EventType = "updated" // the member may have a new address
	EventAlive   EventType = "alive"   // the member was discovered, came back, or refuted a suspicion
	EventSuspect EventType = "suspect" // the member is suspected of having failed
	EventDead    EventType = "dead"    // the member was declared dead
	EventLeft    EventType = "left"    // the member left gracefully
	EventJoined  EventType = "joined"  // this node joined through Addr, or Detail is "bootstrapped"
	EventUser    EventType = "user"    // the member called SendEvent with the name Detail
	EventLost    EventType = "lost"    // events were dropped; reread the members
)

// Event reports a change in the cluster. Fields that do not apply to its type are zero.
type Event struct {
	Type    EventType
	Time    time.Time      // when this node observed the change
	Member  string         // the member's name
	Addr    netip.AddrPort // the member's gossip address at that time
	Detail  string
	Payload []byte
	Term    uint64 // the term that this node has begun or ended, for the group in Detail
}

// Message is a datagram from [Node.Send].
type Message struct {
	Time    time.Time      // when the message arrived
	From    string         // the sender's name
	Addr    netip.AddrPort // the sender's gossip address
	Payload []byte
	// Verified reports that no other member could have sent the message, which requires signing and
	// encryption. Otherwise, any holder of the cluster key can send under any name.
	Verified bool
}

// Events returns the event channel, which is closed with the node. A slow or absent reader never
// blocks the node: once 4,096 events are queued, [EventLost] replaces the following ones, which raises
// the alarm "limit-reached" if Events has been called. To follow values and tags, use [Node.Subscribe].
func (n *Node) Events() <-chan Event {
	n.hasEventReader.Store(true)
	return n.events
}

// Messages returns the channel of incoming messages, which is closed with the node. While 4,096 are
// queued, senders wait. If you then read none for 100 ms, new ones are dropped, which raises the alarm
// "messages-dropped"; see [Node.Alarms].
func (n *Node) Messages() <-chan Message { return n.messages }

// Send sends a message to a member, without retransmission. It can be lost, reordered, or duplicated.
//
// Send waits until the member's address is validated, and the member and the bandwidth limit allow the message.
// Errors include [ErrNoMember], [ErrUnreachable], and [ErrTooLarge].
func (n *Node) Send(ctx context.Context, member string, payload []byte) error {
	op := "send to " + strconv.Quote(member)
	if err := checkSize(op, payload, MaxMessageSize); err != nil {
		return err
	}
	return retry(ctx, op, func() error {
		return n.call(op, func(*C.char) C.int {
			return C.sl_node_send(n.node, 0, n.memberID(member), cBytes(payload), C.size_t(len(payload)), 0)
		})
	})
}

// SendEvent broadcasts an event, which every member, including this node, receives once as
// [EventUser]. By default, it returns [ErrQuota] after 1,024 events in ten minutes or 128 KiB in five.
// A member that is restarting, or is disconnected for five minutes, can miss the event.
func (n *Node) SendEvent(name string, payload []byte) error {
	op := "send event " + strconv.Quote(name)
	if err := checkSize(op, payload, MaxEventSize); err != nil {
		return err
	}
	return n.call(op, func(*C.char) C.int {
		return C.sl_node_send_event(n.node, 0, cString(name), cBytes(payload), C.size_t(len(payload)))
	})
}

// queueEvent reserves the channel's last slot for EventLost. It then drops events until the channel
// is half empty, or a slow reader would soon receive nothing but EventLost.
func (n *Node) queueEvent(event Event) {
	if n.overflowing && len(n.events) > cap(n.events)/2 {
		return
	}
	n.overflowing = len(n.events) == cap(n.events)-1
	if n.overflowing {
		event = Event{Type: EventLost, Time: event.Time}
		C.sl_node_count_unread(n.node, 0, C.bool(n.hasEventReader.Load()))
	}
	n.events <- event
}

// queueMessage waits for a slow reader, which makes the senders wait too. That also delays events,
// so after a timeout, it does not wait again until the reader has caught up.
func (n *Node) queueMessage(message Message) {
	const maxWait = 100 * time.Millisecond
	n.readerStalled = n.readerStalled && len(n.messages) > cap(n.messages)/2
	if len(n.messages) < cap(n.messages) {
		n.messages <- message
		return
	}
	if !n.readerStalled {
		timer := time.NewTimer(maxWait)
		defer timer.Stop()
		select {
		case n.messages <- message:
			return
		case <-timer.C:
		case <-n.stopping:
		}
	}
	n.readerStalled = true
	n.droppedMessages.Add(1)
	C.sl_node_count_unread(n.node, 1, false)
}

func goEvent(e *C.struct_sl_node_event) Event {
	event := Event{
		Type:   EventType(C.GoString(C.sl_event_name(e._type))),
		Time:   time.Unix(0, int64(e.time_ns)),
		Member: C.GoString(&e.name[0]),
		Addr:   goAddr(&e.endpoint),
		Detail: C.GoString(&e.detail[0]),
		Term:   uint64(e.term),
	}
	if e.payload_bytes > 0 {
		event.Payload = C.GoBytes(unsafe.Pointer(&e.payload), C.int(e.payload_bytes))
	}
	return event
}

// logWarnings is the default for Config.Log.
func logWarnings(level, message string) {
	if level == "error" || level == "warning" {
		log.Printf("starling: %s: %s", level, message)
	}
}

// readEvents forwards the agent's events until the agent stops. It needs no mutex, because shutDown
// waits for readEvents to return before it destroys the agent.
func (n *Node) readEvents(writeLog func(level, message string)) {
	if writeLog == nil {
		writeLog = logWarnings
	}
	defer close(n.eventsDone)
	defer close(n.events)
	defer close(n.messages)
	e := C.struct_sl_node_event{size_bytes: C.sizeof_struct_sl_node_event}
	for previous := e.sequence; C.sl_agent_next_event(n.agent, -1, &e) == 0; previous = e.sequence {
		event := goEvent(&e)
		if e.sequence != previous+1 {
			n.queueEvent(Event{Type: EventLost, Time: event.Time})
		}
		switch e._type {
		case C.SL_EVENT_MESSAGE:
			n.queueMessage(Message{event.Time, event.Member, event.Addr, event.Payload, bool(e.is_sender_verified)})
		case C.SL_EVENT_LOG:
			writeLog(event.Detail, string(event.Payload))
		case C.SL_EVENT_GROUP_ACQUIRED, C.SL_EVENT_GROUP_RELEASED:
			n.wakeGroup(event.Detail)
			fallthrough
		default:
			n.queueEvent(event)
		}
	}
}
