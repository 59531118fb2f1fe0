// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

var ctx = context.Background()

func want(t *testing.T, err, wanted error) {
	t.Helper()
	if !errors.Is(err, wanted) {
		t.Fatalf("got %v, want %v", err, wanted)
	}
}

// start runs a node whose key repeats one digit. seed, if any, has the name "a".
func start(t *testing.T, c Config, digit string, seed *Node) *Node {
	c.Cluster, c.Listen, c.KeyFile = "test", "127.0.0.1:0", t.TempDir()+"/keys"
	want(t, os.WriteFile(c.KeyFile, []byte("AES-128-GCM "+strings.Repeat(digit, 64)), 0o600), nil)
	if seed != nil {
		member, _ := seed.Member("a")
		c.Seeds = []string{member.Addr.String()}
	}
	node, err := Start(c)
	want(t, err, nil)
	t.Cleanup(func() { node.Close() })
	return node
}

func await(node *Node, kind EventType, member string) (event Event) {
	for event = range node.Events() {
		if event.Type == kind && event.Member == member {
			break
		}
	}
	return event
}

func TestMembersShareValuesMessagesAndWork(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a", Watch: "load"}, "1", nil)
	b := start(t, Config{Name: "b", Zone: "west", Tags: []string{"role=cache", "rack=7"}}, "1", a)
	want(t, b.WaitJoined(ctx), nil)
	await(a, Up, "b")
	pool, _ := a.NewPool(PoolConfig{Zone: "west", Tag: "role=cache"})
	if name, _ := pool.Pick(1); name != "b" || len(a.Members()) != 2 {
		t.Error(name, a.Members())
	}
	want(t, b.Set("load", []byte("7")), nil)
	if value, _ := a.Get("b", await(a, Value, "b").Detail); string(value) != "7" {
		t.Error(value)
	}
	want(t, b.Delete("load"), nil)
	if value, ok := a.Get("b", await(a, Value, "b").Detail); ok {
		t.Error(value)
	}
	want(t, b.Send(ctx, "nobody", nil), ErrNoMember)
	want(t, b.Send(ctx, "a", make([]byte, MaxMessage)), nil)
	if event := <-a.Messages(); event.Member != "b" || len(event.Payload) != MaxMessage {
		t.Error(event)
	}
	want(t, b.Announce("deploy", nil), nil)
	await(a, User, "b")
	want(t, b.Drain(true), nil)
	await(a, Down, "b")
	if name, ok := pool.Pick(1); ok {
		t.Error(name)
	}
	for i := 0; i < 20; i++ {
		want(t, b.Set(fmt.Sprint(i), nil), nil)
	}
	if keys := b.Keys("b"); len(keys) != 22 {
		t.Error(keys)
	}
	b.Close()
	await(a, "left", "b")
}

func TestAWrongKeyIsAnErrorAndALogLine(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"}, "1", nil)
	began, lines := time.Now(), ""
	b := start(t, Config{Name: "b", Log: func(level, text string) { lines += level + ": " + text }}, "2", a)
	ended, cancel := context.WithCancel(ctx)
	cancel()
	want(t, b.WaitJoined(ended), context.Canceled)
	err := b.WaitJoined(ctx)
	t.Log(time.Since(began), err)
	want(t, err, ErrNoAnswer)
	if b.Close(); !strings.Contains(lines, "error: joining: ") {
		t.Error(lines)
	}
}

func TestASlowReaderLearnsOfItsLoss(t *testing.T) {
	a := &Node{events: make(chan Event, 100)}
	for i := 0; i < 200; i++ {
		a.put(Event{Type: Up})
	}
	close(a.events)
	if last := await(a, "", ""); last.Type != Lost {
		t.Error(last)
	}
}

func TestUnreadMessagesDoNotDelayEvents(t *testing.T) {
	n := Node{events: make(chan Event, 100), messages: make(chan Event, 100)}
	for i := 0; i < 200; i++ {
		n.put(Event{Type: Message})
	}
	n.put(Event{Type: Down})
	if first := <-n.Events(); first.Type != Down {
		t.Error(first)
	}
}

func TestAReaderThatStaysSlowStillGetsEvents(t *testing.T) {
	n, lost := Node{events: make(chan Event, 100)}, 0
	for i := 0; i < 1000; i++ {
		n.put(Event{Type: Up})
		n.put(Event{Type: Up})
		if (<-n.events).Type == Lost {
			lost++
		}
	}
	if lost == 0 || lost > 20 {
		t.Error(lost)
	}
}

func TestWrongCallsSayWhatIsWrong(t *testing.T) {
	if _, err := Start(Config{Cluster: "test", Name: "a\x00b", Listen: "127.0.0.1:0", Insecure: true}); err == nil {
		t.Error("a zero byte has cut the name short")
	}
	if err := start(t, Config{Name: "a"}, "1", nil).Delete("k"); !strings.Contains(err.Error(), "no such key") {
		t.Error(err)
	}
}

func TestCloseWhileOthersCall(t *testing.T) {
	a := start(t, Config{Name: "a"}, "1", nil)
	pool, _ := a.NewPool(PoolConfig{})
	var callers sync.WaitGroup
	for i := 0; i < 8; i++ {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for !errors.Is(a.Set("k", nil), ErrClosed) {
				pool.Pick(1)
				a.Members()
			}
			a.Close()
		}()
	}
	await(a, Value, "a")
	a.Close()
	callers.Wait()
	want(t, a.WaitJoined(ctx), ErrClosed)
	if _, ok := pool.Pick(1); ok || a.Members() != nil || a.Keys("a") != nil {
		t.Error("a closed node still reads")
	}
}

func TestPickDoesNotAllocate(t *testing.T) {
	pool, _ := start(t, Config{Name: "alone"}, "1", nil).NewPool(PoolConfig{})
	if count := testing.AllocsPerRun(1000, func() { pool.Pick(1) }); count != 0 {
		t.Error(count)
	}
}

func TestSetCertificateExplainsARefusal(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"}, "1", nil)
	if err := a.SetCertificate("nonsense"); err == nil || !strings.HasPrefix(err.Error(), "starling: certificate: ") {
		t.Error(err)
	}
	a.Close()
	want(t, a.SetCertificate("nonsense"), ErrClosed)
}
