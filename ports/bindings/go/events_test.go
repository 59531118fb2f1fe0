// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"fmt"
	"testing"
	"time"
)

func TestEventsAndMessagesIdentifySender(t *testing.T) {
	t.Parallel()
	tags := map[string]string{"role": "cache", "subject": "cn=x"}
	a := start(t, Config{Name: "a"})
	b := start(t, Config{Name: "b", Tags: tags}, a)
	addr := b.LocalMember().Addr
	if up := await(a, EventUp, "b"); up.Addr != addr || time.Since(up.Time).Abs() > time.Hour {
		t.Errorf("wrong address or time in %+v", up)
	}
	wantEqual(t, a.Tags("b"), tags)

	await(b, EventJoined, "b")
	payload := make([]byte, MaxMessageSize)
	wantErr(t, b.Send(ctx, "a", payload), nil)
	message := <-a.Messages()
	wantEqual(t, message, Message{Time: message.Time, From: "b", Addr: addr, Payload: payload})

	wantErr(t, b.SendEvent("deploy", []byte("v2")), nil)
	event := await(a, EventUser, "b")
	wantEqual(t, event, Event{EventUser, event.Time, "b", addr, "deploy", []byte("v2")})
}

func TestWatchedValuesCauseEvents(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a", Watch: "load"})
	b := start(t, Config{Name: "b"}, a)
	for i := 0; i < 20; i++ {
		wantErr(t, b.Set(fmt.Sprint(i), nil), nil)
	}
	wantEqual(t, len(b.ValueNames("b")), 20)
	wantErr(t, b.Set("load", []byte("7")), nil)
	value, _ := a.Get("b", await(a, EventValue, "b").Detail)
	wantEqual(t, string(value), "7")
	wantErr(t, b.Delete("load"), nil)
	_, found := a.Get("b", await(a, EventValue, "b").Detail)
	wantEqual(t, found, false)
}

func TestValueExpiresAfterTTL(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a", Watch: "session"})
	wantErr(t, a.SetWithTTL("session", nil, 100*time.Millisecond), nil)
	await(a, EventValue, "a")
	await(a, EventValue, "a")
	wantEqual(t, a.ValueNames("a"), nil)
}

func TestSlowReaderGetsOccasionalLostEvents(t *testing.T) {
	n, lost := Node{events: make(chan Event, 100)}, 0
	for i := 0; i < 1000; i++ {
		n.queueEvent(Event{Type: EventUp})
		n.queueEvent(Event{Type: EventUp})
		if (<-n.events).Type == EventLost {
			lost++
		}
	}
	if lost == 0 || lost > 20 {
		t.Errorf("got EventLost %d times, want 1 to 20", lost)
	}
}

func TestFullMessageChannelWaitsForReaderOnlyOncePerBacklog(t *testing.T) {
	n := Node{messages: make(chan Message, 4)}
	for i := 0; i < 5; i++ {
		wantEqual(t, n.readerStalled, false)
		n.queueMessage(Message{})
	}
	<-n.messages
	n.queueMessage(Message{})
	wantEqual(t, n.readerStalled, true)
	<-n.messages
	<-n.messages
	n.queueMessage(Message{})
	wantEqual(t, n.readerStalled, false)
	wantEqual(t, n.droppedMessages.Load(), 1)
}

func TestUnreadMessagesAreCountedAndRaiseAlarm(t *testing.T) {
	t.Parallel()
	n := start(t, Config{Name: "a"})
	for i := 0; i < queueSize+30; i++ {
		n.queueMessage(Message{})
	}
	wantEqual(t, n.Counters()["go.messages_dropped"], 30)
	wantEqual(t, n.Counters()["drops.count/MESSAGE_UNREAD"], 30)
	eventually(func() bool {
		for _, alarm := range n.Alarms() {
			if alarm.Name == "messages-dropped" {
				return true
			}
		}
		return false
	})
}

// drain empties the event channel, and counts the events by type.
func drain(n *Node) map[EventType]int {
	counts := map[EventType]int{}
	for len(n.events) > 0 {
		counts[(<-n.events).Type]++
	}
	return counts
}

func TestValuesAndTheirLossesLeaveSpaceForOtherEvents(t *testing.T) {
	n := Node{events: make(chan Event, eventSlots)}
	flood := func(count int) {
		for i := 0; i < count; i++ {
			n.queueEvent(Event{Type: EventValue})
			n.queueEvent(Event{Type: EventLost}) // a gap in the library's queue
		}
	}
	flood(eventSlots)
	for i := 0; i < queueSize; i++ {
		n.queueEvent(Event{Type: EventDown})
		flood(3)
	}
	wantEqual(t, drain(&n)[EventDown], queueSize)
}

func TestEachValueOverflowIsReportedOnce(t *testing.T) {
	n := Node{events: make(chan Event, eventSlots)}
	for round := 0; round < 2; round++ {
		for i := 0; i < eventSlots; i++ {
			n.queueEvent(Event{Type: EventValue})
		}
		wantEqual(t, drain(&n), map[EventType]int{EventValue: queueSize, EventLost: 1})
	}
}

func TestValueFloodCostsNoMembershipEventOrMessage(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	wantErr(t, a.WaitJoined(ctx), nil)
	writes := numberedWrites(burstSize)
	flood := func() {
		for i := range writes {
			writes[i].Value[0]++
		}
		write(t, a, writes...)
	}
	eventually(func() bool { flood(); return len(a.events) >= queueSize })
	wantErr(t, a.Drain(), nil)
	wantErr(t, a.Send(ctx, "a", nil), nil)
	for i := 0; i < 20; i++ {
		flood()
	}
	<-a.Messages()
	await(a, EventDown, "a")
}
