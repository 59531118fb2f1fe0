// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/agent.h>
import "C"
import "unsafe"

// EventType is one of the constants below, or another name that starling-alarms(7) lists.
type EventType string

// The types that most programs need.
const (
	Up      EventType = "up"      // Member may get traffic now
	Down    EventType = "down"    // Member has died, has left, drains, or is out of reach
	Updated EventType = "updated" // Member may have a new address; call Member
	Joined  EventType = "joined"  // this node has joined; Detail is "bootstrapped" if it is the first
	Value   EventType = "value"   // Member has set the key Detail, or it is gone; call Get
	Message EventType = "message" // Member has sent Payload to this node; see Messages
	User    EventType = "user"    // Member has announced Detail with Payload to all
	Lost    EventType = "lost"    // events are missing here; read members and values again
)

// Event is something that a node has learned.
type Event struct {
	Type           EventType
	Member, Detail string
	Payload        []byte
}

// Events returns the channel of all events except messages, which Close closes. It need not be
// read: once some thousand events wait, one of type Lost replaces further ones.
func (n *Node) Events() <-chan Event { return n.events }

// Messages returns the channel of events of type Message, which Close closes. It is separate so
// that messages never delay membership events. While it is full, new messages are dropped.
func (n *Node) Messages() <-chan Event { return n.messages }

// put keeps the channel's last place for Lost. That stands for all events until the channel is half
// empty, or else a slow reader would soon get nothing but Lost.
func (n *Node) put(event Event) {
	if event.Type == Message {
		select {
		case n.messages <- event:
		default:
		}
		return
	}
	if n.losing && len(n.events) > cap(n.events)/2 {
		return
	}
	if n.losing = len(n.events) == cap(n.events)-1; n.losing {
		event = Event{Type: Lost}
	}
	n.events <- event
}

func (n *Node) readEvents(log func(level, text string)) {
	defer close(n.drained)
	defer close(n.events)
	defer close(n.messages)
	e := C.struct_sl_node_event{size_bytes: C.sizeof_struct_sl_node_event}
	for last := e.sequence; C.sl_agent_next_event(n.agent, -1, &e) == 0; last = e.sequence {
		if e.sequence != last+1 {
			n.put(Event{Type: Lost})
		}
		kind, detail := EventType(C.GoString(C.sl_event_name(e._type))), C.GoString(&e.detail[0])
		payload := C.GoBytes(unsafe.Pointer(&e.payload), C.int(e.payload_bytes))
		if e._type != C.SL_EVENT_LOG {
			n.put(Event{kind, C.GoString(&e.name[0]), detail, payload})
		} else if log != nil {
			log(detail, string(payload))
		}
	}
}
