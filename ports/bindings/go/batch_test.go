// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

func numberedWrites(count int) []Write {
	writes := make([]Write, count)
	for i := range writes {
		writes[i] = Write{Key: fmt.Sprint("f\x00", i), Value: []byte(fmt.Sprint(i))}
	}
	return writes
}

func write(t *testing.T, n *Node, writes ...Write) {
	t.Helper()
	count, err := n.WriteBatch(writes)
	wantErr(t, err, nil)
	wantEqual(t, count, len(writes))
}

func subscribe(t *testing.T, n *Node, config SubscriptionConfig) *Subscription {
	t.Helper()
	s, err := n.Subscribe(config)
	wantErr(t, err, nil)
	return s
}

func next(t *testing.T, s *Subscription) []Change {
	t.Helper()
	changes, err := s.Next(ctx)
	wantErr(t, err, nil)
	return changes
}

// awaitChange returns the next change of the given type, and discards the rest of its batch.
func awaitChange(t *testing.T, s *Subscription, want ChangeType) Change {
	t.Helper()
	for {
		for _, change := range next(t, s) {
			if change.Type == want {
				return change
			}
		}
	}
}

func readSnapshot(t *testing.T, s *Subscription) (values map[string]string) {
	t.Helper()
	for {
		for _, change := range next(t, s) {
			switch {
			case change.Type == ChangeSnapshotBegin:
				values = map[string]string{}
			case change.Type == ChangeSnapshotEnd:
				return values
			case change.Type == ChangeSet && values != nil:
				values[change.Key] = string(change.Value)
			}
		}
	}
}

func TestBatchReachesRemoteSubscriberWithValues(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	b := start(t, Config{Name: "b"}, a)
	s := subscribe(t, a, SubscriptionConfig{Prefix: "f\x00"})
	readSnapshot(t, s)
	writes := numberedWrites(2*burstSize + 1)
	write(t, b, Write{Key: "filtered"})
	write(t, b, writes...)
	got := map[string]Change{}
	for len(got) < len(writes) {
		for _, change := range next(t, s) {
			got[change.Key] = change
		}
	}
	for _, w := range writes {
		wantEqual(t, got[w.Key], Change{Type: ChangeSet, Member: "b", Key: w.Key, Value: w.Value})
	}
}

func TestSubscriptionReportsTTLAndDeletion(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	s := subscribe(t, a, SubscriptionConfig{})
	readSnapshot(t, s)
	write(t, a, Write{Key: "x", TTL: time.Hour}, Write{Key: "y"})
	changes := next(t, s)
	wantEqual(t, len(changes), 2)
	wantEqual(t, changes[0].TTL.Round(time.Hour), time.Hour)
	write(t, a, Write{Key: "absent", Delete: true}, Write{Key: "x", Delete: true})
	wantEqual(t, next(t, s), []Change{{Type: ChangeDelete, Member: "a", Key: "x"}})
}

func TestSubscriptionReportsExpiry(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	s := subscribe(t, a, SubscriptionConfig{})
	readSnapshot(t, s)
	wantErr(t, a.SetWithTTL("session", nil, 100*time.Millisecond), nil)
	wantEqual(t, awaitChange(t, s, ChangeDelete).Key, "session")
	wantEqual(t, a.Keys("a"), nil)
}

func TestSubscriptionFollowsRemoteTags(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	s := subscribe(t, a, SubscriptionConfig{Prefix: "tag/"})
	b := start(t, Config{Name: "b", Tags: map[string]string{"role": "cache"}}, a)
	wantEqual(t, awaitChange(t, s, ChangeSet), Change{Type: ChangeSet, Member: "b", Key: "tag/role", Value: []byte("cache")})
	wantErr(t, b.Delete("tag/role"), nil)
	wantEqual(t, awaitChange(t, s, ChangeDelete), Change{Type: ChangeDelete, Member: "b", Key: "tag/role"})
}

func TestBatchStopsAtFirstFailingWrite(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	write(t, a)
	for bad, want := range map[*Write]error{
		{}:                             ErrInvalid,
		{Key: "starling/x"}:            ErrInvalid,
		{Key: strings.Repeat("x", 64)}: ErrInvalid,
		{Key: "x", TTL: -1}:            ErrInvalid,
		{Key: "x", Value: make([]byte, MaxValueSize+1)}: ErrTooLarge,
	} {
		count, err := a.WriteBatch([]Write{{Key: "before"}, *bad, {Key: "after"}})
		wantErr(t, err, want)
		wantEqual(t, strings.Contains(err.Error(), bad.op()), true)
		wantEqual(t, count, 1)
		wantEqual(t, a.Keys("a"), []string{"before"})
	}
}

func TestOverflowedSubscriptionGetsNewSnapshot(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	write(t, a, Write{Key: "old", Value: []byte("1")})
	s := subscribe(t, a, SubscriptionConfig{QueueBytes: 1})
	wantEqual(t, readSnapshot(t, s), map[string]string{"old": "1"})
	writes, want := numberedWrites(5000), map[string]string{}
	for _, w := range writes {
		want[w.Key] = string(w.Value)
	}
	write(t, a, append(writes, Write{Key: "old", Delete: true})...)
	wantEqual(t, readSnapshot(t, s), want)
}

func TestNextEndsWithContextSubscriptionOrNode(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	for _, end := range []func(*Subscription){(*Subscription).Close, func(*Subscription) { a.Close() }} {
		s := subscribe(t, a, SubscriptionConfig{})
		readSnapshot(t, s)
		brief, cancel := context.WithTimeout(ctx, time.Millisecond)
		_, err := s.Next(brief)
		cancel()
		wantErr(t, err, context.DeadlineExceeded)
		go end(s)
		_, err = s.Next(ctx)
		wantErr(t, err, ErrClosed)
		s.Close()
	}
	a.Close()
	_, err := a.Subscribe(SubscriptionConfig{})
	wantErr(t, err, ErrClosed)
	_, err = a.WriteBatch(numberedWrites(1))
	wantErr(t, err, ErrClosed)
}

func TestSubscribeEnforcesLimits(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	_, err := a.Subscribe(SubscriptionConfig{QueueBytes: -1})
	wantErr(t, err, ErrInvalid)
	var last *Subscription
	for i := 0; i < 256; i++ {
		last = subscribe(t, a, SubscriptionConfig{})
	}
	_, err = a.Subscribe(SubscriptionConfig{})
	wantErr(t, err, ErrQuota)
	last.Close()
	subscribe(t, a, SubscriptionConfig{})
}
