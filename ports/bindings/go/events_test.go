// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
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
	wantEqual(t, event, Event{EventUser, event.Time, "b", addr, "deploy", []byte("v2"), 0})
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

func TestLostEventsAreCountedOnlyIfSomeoneReads(t *testing.T) {
	t.Parallel()
	n := start(t, Config{Name: "a"})
	for want := uint64(0); want < 2; want++ {
		slow := Node{node: n.node, events: make(chan Event, 2)}
		if want == 1 {
			slow.Events()
		}
		for i := 0; i < 5; i++ {
			slow.queueEvent(Event{})
		}
		wantEqual(t, n.Counters()["refusals.count/event-queue"], want)
	}
}
