// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"math"
	"os"
	"path/filepath"
	"testing"
)

func newPool(t *testing.T, node *Node, config PoolConfig) *Pool {
	t.Helper()
	pool, err := node.NewPool(config)
	wantErr(t, err, nil)
	return pool
}

func TestPoolsFilterAndRankMembers(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	start(t, Config{Name: "b", Zone: "west", Tags: map[string]string{"role": "cache"}}, a)
	await(a, EventUp, "b")
	for _, config := range []PoolConfig{{Zone: "west"}, {Tag: "role=cache"}, {ExcludeSelf: true}} {
		wantEqual(t, newPool(t, a, config).PickN(1, 2), []string{"b"})
	}
	pool := newPool(t, a, PoolConfig{})
	first, _ := pool.Pick(1)
	other := map[string]string{"a": "b", "b": "a"}[first]
	wantEqual(t, pool.PickN(1, math.MaxInt), []string{first, other})
	wantEqual(t, pool.PickN(1, -1), nil)
	pool.Close()
	pool.Close()
	wantEqual(t, pool.PickN(1, 1), nil)
}

func TestDrainedNodeIsMemberButNotPicked(t *testing.T) {
	a := start(t, Config{Name: "a", StartDrained: true})
	pool := newPool(t, a, PoolConfig{})
	wantEqual(t, len(a.Members()), 1)
	wantEqual(t, pool.PickN(1, 1), nil)
	wantErr(t, a.Resume(), nil)
	eventually(func() bool { return len(pool.PickN(1, 1)) == 1 })
	wantErr(t, a.Drain(ctx), nil)
	eventually(func() bool { return len(pool.PickN(1, 1)) == 0 })
}

func TestPickDoesNotAllocate(t *testing.T) {
	pool := newPool(t, start(t, Config{Name: "alone"}), PoolConfig{})
	wantEqual(t, pool.PickN(1, 1), []string{"alone"})
	wantEqual(t, testing.AllocsPerRun(1000, func() { pool.Pick(1) }), 0)
}

func TestLookupsTakeNoLockAndMayOverlapClose(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "control")
	node := start(t, Config{Name: "alone", ControlSocket: socket})
	pool := newPool(t, node, PoolConfig{})
	wantErr(t, node.Set("k", []byte("v")), nil)
	lookUp := func() bool {
		_, isPicked := pool.Pick(1)
		_, hasValue := node.Get("alone", "k")
		return isPicked || hasValue || len(node.Members()) > 0
	}
	node.mu.Lock()
	wantEqual(t, lookUp(), true)
	node.mu.Unlock()
	_, err := os.Stat(socket)
	wantErr(t, err, nil)

	go node.Close()
	for lookUp() {
	}
	wantEqual(t, node.LocalMember().Status, StatusLeft)
}
