// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// changed returns the groups of failover, after a change to the group g.
func changed(change func(*GroupConfig)) []GroupConfig {
	groups := failover("a", "t").Groups
	change(&groups[1])
	return groups
}

func setGroups(t *testing.T, groups []GroupConfig, members ...*Group) {
	t.Helper()
	for _, g := range members {
		wantErr(t, g.node.SetGroups(ctx, groups), nil)
	}
}

func wantTableGone(t *testing.T, s *Subscription) {
	t.Helper()
	var err error
	for err == nil {
		_, err = s.Next(ctx)
	}
	wantErr(t, err, ErrTableGone)
	_, err = s.Next(ctx)
	wantErr(t, err, ErrTableGone)
	s.Close()
}

// startAlone starts a node that is its own voter.
func startAlone(t *testing.T, groups ...GroupConfig) *Node {
	t.Helper()
	t.Parallel()
	config := Config{Name: "a", Voters: []string{"a"}, Groups: groups}
	return start(t, config)
}

func solo(name, table string) GroupConfig {
	return GroupConfig{Name: name, Candidates: []string{"a"}, QuorumOptional: true, Table: table}
}

func TestRetiringOwnerWaitsForNewCandidateAndLosesNoKey(t *testing.T) {
	a, b, c := startFailover(t, "t", nil)
	term := own(t, a)
	fill(t, term, 100)
	s, err := a.Subscribe(SubscriptionConfig{})
	wantErr(t, err, nil)
	final := changed(func(g *GroupConfig) { g.Candidates = []string{"b", "c"} })
	err = a.node.SetGroups(ctx, final)
	wantErr(t, err, ErrInUse)
	wantEqual(t, strings.Contains(err.Error(), "GroupConfig.Retiring = a"), true)
	wantEqual(t, term.MayServe(), true)

	joint := changed(func(g *GroupConfig) { g.Candidates, g.Retiring = []string{"b", "c"}, []string{"a"} })
	setGroups(t, joint, a, b)
	own(t, b)
	wantEnded(t, term)
	eventually(func() bool { return fmt.Sprint(a.Status().Awaited, b.Status().Retiring) == "[c] [a]" })
	wantEqual(t, len(a.Keys()), 100)
	wantErr(t, b.Move(ctx, "a"), ErrInvalid)

	setGroups(t, joint, c)
	followed, err := c.Subscribe(SubscriptionConfig{})
	wantErr(t, err, nil)
	wantEqual(t, len(readSnapshot(t, followed)), 100)
	wantTableGone(t, s)
	wantEqual(t, a.Status().Reason, "retired")
	wantEqual(t, len(a.Keys()), 0)
	_, err = a.Subscribe(SubscriptionConfig{})
	wantErr(t, err, ErrInvalid)
	eventually(func() bool { return len(a.Status().Retiring)+len(b.Status().Retiring)+len(c.Status().Retiring) == 0 })
	setGroups(t, final, c, b, a)
	wantErr(t, a.Move(ctx, "c"), nil)
	wantEqual(t, len(c.Keys()), 100)
}

func TestTermSurvivesReorderingHigherQuotaAndOtherGroups(t *testing.T) {
	n := startAlone(t, solo("first", "first"), solo("g", "t"))
	g := group(t, n)
	term := own(t, g)
	wantErr(t, term.Set("k", nil), nil)
	larger := solo("g", "t")
	larger.TableMaxKeys = 100000
	wantErr(t, n.SetGroups(ctx, []GroupConfig{larger, solo("new", "new"), solo("last", "")}), nil)
	eventually(func() bool { return g.Status().MaxKeys == 100000 })
	wantEqual(t, group(t, n) == g, true)
	wantErr(t, term.Set("l", nil), nil)
	wantEqual(t, g.Keys(), []string{"k", "l"})
	added, err := n.Group("new")
	wantErr(t, err, nil)
	wantErr(t, own(t, added).Set("m", nil), nil)
	wantEqual(t, added.Keys(), []string{"m"})
}

func TestRenamedGroupKeepsTableAndSubscription(t *testing.T) {
	n := startAlone(t, solo("g", "t"))
	g := group(t, n)
	s, err := g.Subscribe(SubscriptionConfig{})
	wantErr(t, err, nil)
	term := awaitChange(t, s, ChangeTermBegin).Term
	wantErr(t, term.Set("k", nil), nil)
	wantErr(t, n.SetGroups(ctx, []GroupConfig{solo("renamed", "t")}), nil)
	wantErr(t, awaitChange(t, s, ChangeTermBegin).Term.Set("l", nil), nil)
	wantEnded(t, term)
	renamed, _ := n.Group("renamed")
	wantEqual(t, renamed == g, true)
	wantEqual(t, g.Keys(), []string{"k", "l"})
}

func TestDeletedGroupDoesNotReachSuccessorAtItsIndex(t *testing.T) {
	n := startAlone(t, solo("g", "t"))
	g := group(t, n)
	term := own(t, g)
	wantErr(t, term.Set("k", nil), nil)
	s, err := g.Subscribe(SubscriptionConfig{})
	wantErr(t, err, nil)
	groups := []GroupConfig{solo("next", "next")}
	wantErr(t, n.SetGroups(ctx, groups), ErrInUse)
	wantErr(t, n.ForceSetGroups(ctx, groups), nil)
	successor, _ := n.Group("next")
	wantErr(t, own(t, successor).Set("l", nil), nil)

	wantTableGone(t, s)
	wantEnded(t, term)
	_, err = n.Group("g")
	wantErr(t, err, ErrInvalid)
	_, err = g.WaitOwned(ctx)
	wantErr(t, err, ErrClosed)
	_, err = g.Subscribe(SubscriptionConfig{})
	wantErr(t, err, ErrClosed)
	wantErr(t, g.SetEligible(false), ErrClosed)
	wantErr(t, g.Move(ctx, "a"), ErrClosed)
	wantEqual(t, g.Status().Owner, "")
	wantEqual(t, len(g.Keys())+int(g.Status().Keys), 0)
	wantEqual(t, successor.Keys(), []string{"l"})
}

func TestDeletingGroupEndsConcurrentWritesAndSyncs(t *testing.T) {
	a, b, _ := startFailover(t, "t", nil)
	term := own(t, a)
	eventually(func() bool { return term.Sync(ctx) == nil })
	b.node.Leave(canceled()) // a Sync now waits until the crash is detected
	result := make(chan error)
	go func() {
		var err error
		for err == nil || errors.Is(err, ErrNoStandby) {
			if err = term.Set("k", nil); err == nil {
				err = term.Sync(ctx)
			}
		}
		result <- err
	}()
	eventually(func() bool { return a.Status().Keys == 1 })
	wantErr(t, a.node.ForceSetGroups(ctx, nil), nil)
	wantErr(t, <-result, ErrTermEnded)
}

func TestInvalidGroupChangeIsRejectedWhole(t *testing.T) {
	n := startAlone(t, solo("g", "t"))
	smaller, both := solo("g", "t"), solo("g", "t")
	smaller.TableMaxKeys, both.Retiring = 1, both.Candidates
	tooMany := make([]GroupConfig, 91)
	for i := range tooMany {
		tooMany[i] = solo(fmt.Sprint(i), "")
	}
	for _, groups := range [][]GroupConfig{{smaller}, {both}, {solo("", "")}, {solo("g", "t"), solo("g", "u")}, tooMany} {
		wantErr(t, n.SetGroups(ctx, append(groups, solo("new", ""))), ErrInvalid)
	}
	_, err := n.Group("new")
	wantErr(t, err, ErrInvalid)
	wantErr(t, start(t, Config{Name: "b"}).SetGroups(ctx, nil), ErrInvalid)
	n.Leave(canceled())
	wantErr(t, n.SetGroups(ctx, []GroupConfig{solo("new", "")}), ErrClosed)
}
