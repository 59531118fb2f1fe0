// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"strconv"
	"testing"
)

func TestBinaryNameIsPreserved(t *testing.T) {
	t.Parallel()
	const name = "f\x00\xff"
	a := start(t, Config{Name: "a"})
	b := start(t, Config{Name: "b"}, a)
	wantErr(t, b.Set(name, []byte("v")), nil)
	wantEqual(t, awaitChange(t, subscribe(t, a, SubscriptionConfig{}), ChangeSet).Key, name)
	wantEqual(t, a.Keys("b"), []string{name})
	value, _ := a.Get("b", name)
	wantEqual(t, string(value), "v")
	wantErr(t, b.Delete("f"), nil)
	wantErr(t, b.Delete(name), nil)
}

func TestSynchronizedJoinerHasAllValues(t *testing.T) {
	t.Parallel()
	const count = 1000
	a := start(t, Config{Name: "a"})
	for i := 0; i < count; i++ {
		wantErr(t, a.Set(strconv.Itoa(i), nil), nil)
	}
	b := start(t, Config{Name: "b"}, a)
	wantErr(t, b.WaitSynchronized(ctx), nil)
	wantEqual(t, len(b.Keys("a")), count)
	wantErr(t, a.Leave(ctx), nil)
	wantErr(t, a.WaitSynchronized(ctx), ErrClosed)
}

func TestLeaveReportsUndeliveredValues(t *testing.T) {
	t.Parallel()
	patient := map[string]string{"max_pause": "30s"}
	a := start(t, Config{Name: "a", Settings: patient})
	b := start(t, Config{Name: "b", Settings: patient}, a)
	await(b, EventJoined, "b")
	a.Leave(canceled())
	wantErr(t, b.Set("k", nil), nil)
	wantErr(t, b.Leave(ctx), ErrUndelivered)
}

func TestCloseWaitsForBacklog(t *testing.T) {
	t.Parallel()
	slow := map[string]string{"max_pause": "30s", "state_bandwidth_limit": "20KB"}
	a := start(t, Config{Name: "a", Settings: slow})
	b := start(t, Config{Name: "b", Settings: slow}, a)
	await(b, EventJoined, "b")
	for key := 1; key <= 150; key++ {
		wantErr(t, b.Set(strconv.Itoa(key), make([]byte, 900)), nil)
	}
	wantErr(t, b.Close(), nil)
	value, _ := a.Get("b", "149")
	wantEqual(t, len(value), 900)
}

func TestNumberIsReadInDecimal(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	wantErr(t, a.Set("load", []byte("-7")), nil)
	value, _ := a.Get("a", "load")
	wantEqual(t, string(value), "-7")
}
