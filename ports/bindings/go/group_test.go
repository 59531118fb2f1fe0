// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// failover returns the configuration of a group with the candidates a and b, for which c also votes.
func failover(name, table string) Config {
	return Config{Name: name, Voters: []string{"a", "b", "c"}, LeaseDuration: 4 * time.Second,
		Groups: []GroupConfig{
			{Name: "other", Candidates: []string{"c"}, Table: "other"},
			{Name: "g", Candidates: []string{"a", "b"}, Table: table, StartIneligible: name == "b"}}}
}

func group(t *testing.T, n *Node) *Group {
	t.Helper()
	g, err := n.Group("g")
	wantErr(t, err, nil)
	return g
}

func own(t *testing.T, g *Group) *Term {
	t.Helper()
	term, err := g.WaitOwned(ctx)
	wantErr(t, err, nil)
	return term
}

// startFailover returns the groups of a, which is the owner, of its standby b, and of the voter c.
func startFailover(t *testing.T, table string, change func(*Config)) (a, b, c *Group) {
	t.Helper()
	t.Parallel()
	var nodes []*Node
	// A voter abstains for a while after it starts. In this order, a never depends on the vote of b.
	for _, name := range []string{"c", "a", "b"} {
		config := failover(name, table)
		if change != nil {
			change(&config)
		}
		nodes = append(nodes, start(t, config, nodes...))
	}
	c, a, b = group(t, nodes[0]), group(t, nodes[1]), group(t, nodes[2])
	own(t, a)
	wantErr(t, b.SetEligible(true), nil)
	return a, b, c
}

func shortLease(c *Config) { c.LeaseDuration = time.Second }

func fill(t *testing.T, term *Term, count int) {
	t.Helper()
	for writes := numberedWrites(count); len(writes) > 0; {
		done, err := term.WriteBatch(writes)
		if writes = writes[done:]; !errors.Is(err, ErrBusy) {
			wantErr(t, err, nil)
		}
	}
}

func wantEnded(t *testing.T, term *Term) {
	t.Helper()
	<-term.Context().Done()
	wantEqual(t, term.MayServe(), false)
	wantErr(t, term.Set("stale", nil), ErrTermEnded)
	wantErr(t, term.Delete("stale"), ErrTermEnded)
	wantErr(t, term.Sync(ctx), ErrTermEnded)
}

func TestTableFollowsHandoversAndOldTermsStayEnded(t *testing.T) {
	from, to, voter := startFailover(t, "t", nil)
	var ended []*Term
	for round := 0; round < 4; round++ {
		term := own(t, from)
		wantEqual(t, own(t, from) == term, true)
		wantErr(t, term.Set(fmt.Sprint(round), []byte("v")), nil)
		wantErr(t, term.Delete(fmt.Sprint(round-1)), nil)
		wantErr(t, []*Group{from, to, from, to}[round].Move(ctx, to.node.name), nil)
		own(t, to)
		wantEqual(t, to.Keys(), []string{fmt.Sprint(round)})
		ended = append(ended, term)
		for _, term := range ended {
			wantEnded(t, term)
		}
		from, to = to, from
	}
	wantErr(t, from.Move(ctx, "a"), nil)
	wantErr(t, from.Move(ctx, "c"), ErrInvalid)
	_, err := voter.Subscribe(SubscriptionConfig{})
	wantErr(t, err, ErrInvalid)
	wantEqual(t, len(voter.Keys())+len(voter.Status().Copies), 0)
}

func TestIneligibleOwnerEndsItsTermWithoutTable(t *testing.T) {
	a, b, _ := startFailover(t, "", nil)
	wantErr(t, own(t, a).Set("k", nil), ErrInvalid)
	wantErr(t, own(t, a).Sync(ctx), ErrInvalid)
	wantErr(t, b.SetEligible(false), nil)
	wantErr(t, a.Move(ctx, "b"), ErrIneligible)
	wantErr(t, b.Move(ctx, "b"), ErrIneligible)
	wantErr(t, a.node.Drain(ctx), ErrNoStandby)
	for round := 0; round < 2; round++ {
		term := own(t, a)
		wantErr(t, a.SetEligible(false), nil)
		wantEqual(t, a.Status().Reason, "application")
		wantErr(t, a.SetEligible(true), nil)
		own(t, a)
		wantEnded(t, term)
	}
	wantErr(t, b.SetEligible(true), nil)
	wantErr(t, a.node.Drain(ctx), nil)
	wantEqual(t, b.Status().Owner, "b")
}

func TestAcknowledgedWritesSurviveCrashAndReachSubscriber(t *testing.T) {
	a, b, _ := startFailover(t, "t", shortLease)
	s, err := b.Subscribe(SubscriptionConfig{})
	wantErr(t, err, nil)
	all := subscribe(t, b.node, SubscriptionConfig{})
	readSnapshot(t, s)
	wantErr(t, b.node.Set("not in the table", nil), nil)
	term := own(t, a)
	fill(t, term, 3000)
	wantErr(t, term.Sync(ctx), nil)
	wantEqual(t, a.Status().Copies["b"].State, "verified")
	a.node.Leave(canceled())
	wantErr(t, term.Context().Err(), context.Canceled)
	_, err = a.WaitOwned(ctx)
	wantErr(t, err, ErrClosed)
	wantEqual(t, a.Status().Owner, "")

	names := map[string]bool{}
	for term = nil; term == nil; {
		for _, change := range next(t, s) {
			if term = change.Term; change.Type == ChangeSet {
				names[change.Key] = true
			}
		}
	}
	wantEqual(t, term == own(t, b), true)
	wantEqual(t, len(names), 3000)
	wantEqual(t, readSnapshot(t, all), map[string]string{"not in the table": ""})
	wantErr(t, term.Set("k", []byte("v")), nil)
	wantEqual(t, next(t, s), []Change{{Type: ChangeSet, Key: "k", Value: []byte("v"), OwnWrite: true, Term: term}})
	value, _ := b.Get("f\x002999")
	wantEqual(t, string(value), "2999")
	wantErr(t, term.Sync(canceled()), context.Canceled)
	wantErr(t, term.Sync(ctx), ErrNoStandby)
}

func TestSubscriberMakesLastWritesInHandover(t *testing.T) {
	a, b, _ := startFailover(t, "t", nil)
	s, err := a.Subscribe(SubscriptionConfig{Handovers: true})
	wantErr(t, err, nil)
	term := awaitChange(t, s, ChangeTermBegin).Term
	moved := make(chan error)
	go func() { moved <- a.Move(ctx, "b") }()
	awaitChange(t, s, ChangeTermEnding)
	wantEqual(t, term.MayServe(), false)
	err = term.Set("last", nil) // this fails if the host stalls for longer than the successor waits
	awaitChange(t, s, ChangeTermEnd)
	wantErr(t, <-moved, nil)
	own(t, b)
	_, found := b.Get("last")
	wantEqual(t, found, err == nil)
	wantErr(t, term.Set("late", nil), ErrTermEnded)
}

func TestReaderWithoutOptionsMakesLastWritesInHandover(t *testing.T) {
	a, b, _ := startFailover(t, "t", nil)
	own(t, a)
	eventually(func() bool { return a.Status().Copies["b"].State == "verified" })
	began := time.Now()
	s, err := a.Subscribe(SubscriptionConfig{})
	wantErr(t, err, nil)
	term := awaitChange(t, s, ChangeTermBegin).Term
	moved := make(chan error)
	go func() { moved <- a.Move(ctx, "b") }()
	<-term.Context().Done()
	err = term.Set("last", nil)
	if time.Since(began) < 500*time.Millisecond { // or else the host has stalled
		wantErr(t, err, nil)
	}
	awaitChange(t, s, ChangeTermEnd)
	wantErr(t, <-moved, nil)
	own(t, b)
	_, found := b.Get("last")
	wantEqual(t, found, err == nil)
}

func TestClosingOwnersDeliverTheirBacklogWithSigning(t *testing.T) {
	configure := func(c *Config) {
		c.Settings = map[string]string{"state_bandwidth_limit": "100KB"}
		c.NodeKey = []byte("starling node key 1\nprivate " + strings.Repeat(c.Name, 64) + "\n")
	}
	from, to, voter := startFailover(t, "t", configure)
	for round := 1; round <= 2; round++ {
		term := own(t, from)
		eventually(func() bool { return term.Sync(ctx) == nil })
		fill(t, term, 1000*round)
		wantErr(t, from.node.Close(), nil)
		wantEnded(t, term)
		own(t, to)
		wantEqual(t, to.Status().Keys, uint64(1000*round))
		wantEqual(t, to.Status().UnverifiedTerms, 0)

		config := failover(from.node.name, "t")
		configure(&config)
		restarted := start(t, config, voter.node)
		await(restarted, EventUp, to.node.name)
		from, to = to, group(t, restarted)
		if round == 1 {
			eventually(func() bool { return from.Status().Copies["a"].State == "verified" })
		}
	}
}

func TestConcurrentSyncsFailOnceStandbyCrashes(t *testing.T) {
	a, b, _ := startFailover(t, "t", shortLease)
	term := own(t, a)
	results := make(chan error)
	for i := 0; i < 8; i++ {
		go func() {
			var err error
			for err == nil {
				if err = term.Set("k", nil); err == nil {
					err = term.Sync(ctx)
				}
			}
			results <- err
		}()
	}
	eventually(func() bool { return b.Status().Keys == 1 })
	b.node.Leave(canceled())
	for i := 0; i < 8; i++ {
		wantErr(t, <-results, ErrNoStandby)
	}
}

func TestBystanderFindsOwnerAndTerm(t *testing.T) {
	a, _, c := startFailover(t, "", shortLease)
	term := own(t, a)
	config := failover("d", "")
	shortLease(&config)
	d := group(t, start(t, config, c.node))
	eventually(func() bool { return d.Status().Owner == "a" })
	wantEqual(t, d.Status().Term, term.Number())
}

func TestTermEndsWhenQuorumIsLost(t *testing.T) {
	a, b, c := startFailover(t, "t", shortLease)
	term := own(t, a)
	b.node.Leave(canceled())
	c.node.Leave(canceled())
	wantEnded(t, term)
	_, err := a.WaitOwned(canceled())
	wantErr(t, err, context.Canceled)
}

func TestGroupGetsNewTermIfRenewalCameTooLateForReader(t *testing.T) {
	a, b, _ := startFailover(t, "t", shortLease)
	wantErr(t, b.SetEligible(false), nil)
	term := own(t, a)
	term.cancel() // like a MayServe between the expiry and a renewal that was already under way
	wantEqual(t, own(t, a).Number() > term.Number(), true)
	wantEnded(t, term)
}

func TestInvalidFailoverConfigIsRejected(t *testing.T) {
	t.Parallel()
	for text, change := range map[string]func(*Config){
		"0 voters":       func(c *Config) { c.Voters = nil },
		"8 voters":       func(c *Config) { c.Voters = make([]string, 8) },
		"QuorumOptional": func(c *Config) { c.Voters = c.Voters[:2] },
		"LeaseDuration":  func(c *Config) { c.LeaseDuration = -time.Second },
		"PreemptDelay":   func(c *Config) { c.Groups[0].PreemptDelay = -1 },
		"9 candidates":   func(c *Config) { c.Groups[0].Candidates = make([]string, 9) },
		"1 to 63 bytes":  func(c *Config) { c.Groups[0].Name = strings.Repeat("g", 64) },
		"has no Name":    func(c *Config) { c.Groups[0].Name = "" },
		"invisible":      func(c *Config) { c.Groups[0].Table = "t\x00" },
	} {
		config := failover("a", "t")
		config.Cluster, config.Listen, config.Insecure = "test", "127.0.0.1:0", true
		change(&config)
		if _, err := Start(config); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), text) {
			t.Errorf("got error %v, want one about %q", err, text)
		}
	}
	_, err := start(t, Config{Name: "a", Voters: []string{"a"}}).Group("g")
	wantErr(t, err, ErrInvalid)
}
