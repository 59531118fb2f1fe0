// SPDX-License-Identifier: BSD-3-Clause

package starling

import (
	"context"
	"errors"
	"io/fs"
	"log"
	"net"
	"os"
	"reflect"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

var ctx = context.Background()

func canceled() context.Context {
	done, cancel := context.WithCancel(ctx)
	cancel()
	return done
}

func wantErr(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}

func wantEqual[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// keys returns a key file with one key for each digit.
func keys(digits string) (file []byte) {
	for _, digit := range digits {
		file = append(file, "AES-128-GCM "+strings.Repeat(string(digit), 64)+"\n"...)
	}
	return file
}

func address(n *Node) string { return n.LocalMember().Addr.String() }

// start names the cluster after the test, so that a reused port cannot merge two tests' clusters.
func start(t *testing.T, config Config, seeds ...*Node) *Node {
	t.Helper()
	config.Cluster, config.Listen = t.Name(), "127.0.0.1:0"
	if config.ClusterKeys == nil && config.KeyFile == "" {
		config.ClusterKeys = keys("1")
	}
	for _, seed := range seeds {
		config.Seeds = append(config.Seeds, address(seed))
	}
	node, err := Start(config)
	wantErr(t, err, nil)
	t.Cleanup(func() { node.Leave(canceled()) })
	return node
}

func await(node *Node, kind EventType, member string) Event {
	for event := range node.Events() {
		if event.Type == kind && event.Member == member {
			return event
		}
	}
	panic("the node was closed")
}

// eventually polls for a condition that no event reports.
func eventually(condition func() bool) {
	for !condition() {
		time.Sleep(10 * time.Millisecond)
	}
}

func TestJoinAfterStartWaitsForSeed(t *testing.T) {
	t.Parallel()
	a, b := start(t, Config{Name: "a"}), start(t, Config{Name: "b"})
	wantErr(t, b.Join(ctx), ErrInvalid)
	wantErr(t, b.Join(ctx, "10.0.0"), ErrInvalid)
	wantErr(t, b.Join(canceled(), address(a)), context.Canceled)
	wantErr(t, b.Join(ctx, address(b)), nil)
	_, port, _ := net.SplitHostPort(address(a))
	wantErr(t, b.Join(ctx, address(b), "localhost:"+port), nil)
	wantEqual(t, len(b.Members()), 2)
}

func TestJoinFailsIfOnlyEarlierSeedsReply(t *testing.T) {
	t.Parallel()
	b := start(t, Config{Name: "b"}, start(t, Config{Name: "a"}))
	stranger := start(t, Config{Name: "c", ClusterKeys: keys("2")})
	wantErr(t, b.Join(ctx, address(b), address(stranger)), ErrUnreachable)
}

func TestJoinReportsSigningMismatch(t *testing.T) {
	t.Parallel()
	nodeKey := []byte("starling node key 1\nprivate " + strings.Repeat("1", 64) + "\n")
	for name, nodeKeys := range map[string][2][]byte{"seed": {nodeKey, nil}, "joiner": {nil, nodeKey}} {
		nodeKeys := nodeKeys
		t.Run(name+" signs", func(t *testing.T) {
			t.Parallel()
			seed := start(t, Config{Name: "a", NodeKey: nodeKeys[0]})
			joiner := start(t, Config{Name: "b", NodeKey: nodeKeys[1]})
			wantErr(t, joiner.Join(ctx, address(seed)), ErrSigningMismatch)
		})
	}
}

func TestPermissiveSignerJoinsUnsignedCluster(t *testing.T) {
	t.Parallel()
	nodeKey := []byte("starling node key 1\nprivate " + strings.Repeat("1", 64) + "\n")
	signer := start(t, Config{Name: "b", NodeKey: nodeKey, PermissiveFor: time.Hour})
	wantErr(t, signer.Join(ctx, address(start(t, Config{Name: "a"}))), nil)
}

func TestFastProbesReportStoppedMembers(t *testing.T) {
	t.Parallel()
	for _, config := range []Config{{Name: "a", Neighbors: []string{"b"}}, {Name: "c", NeighborTag: "role=hop"}} {
		config.Settings = map[string]string{"bandwidth_limit": "1MB"}
		prober := start(t, config)
		target := start(t, Config{Name: "b", Tags: map[string]string{"role": "hop"}}, prober)
		await(prober, "neighbor-up", "b")
		target.Leave(canceled())
		await(prober, "neighbor-down", "b")
		prober.Leave(canceled())
	}
}

func TestDisabledFeatureIsInvalid(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a", Settings: map[string]string{"max_kv_keys": "0", "max_events": "0"}})
	wantErr(t, a.Drain(ctx), ErrInvalid)
	wantErr(t, a.SendEvent("deploy", nil), ErrInvalid)
}

func TestWarningsGoToStandardLoggerByDefault(t *testing.T) {
	var output strings.Builder
	previous := log.Writer()
	log.SetOutput(&output)
	b := start(t, Config{Name: "b"}, start(t, Config{Name: "a", ClusterKeys: keys("2")}))
	wantErr(t, b.WaitJoined(ctx), ErrUnreachable)
	b.Close()
	log.SetOutput(previous)
	if text := output.String(); !strings.Contains(text, "starling: error: not-joined") || strings.Contains(text, "notice") {
		t.Errorf("unexpected log %q", text)
	}
}

func TestFailedJoinIsReportedAndNewSeedRecovers(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	record := func(level, message string) { log.WriteString(level + ": " + message + "\n") }
	b := start(t, Config{Name: "b", Log: record}, start(t, Config{Name: "a", ClusterKeys: keys("2")}))
	wantErr(t, b.WaitJoined(canceled()), context.Canceled)
	wantErr(t, b.WaitJoined(ctx), ErrUnreachable)
	alarms := map[string]Alarm{}
	for _, alarm := range b.Alarms() {
		alarms[alarm.Name] = alarm
	}
	alarm := alarms["not-joined"]
	if !alarm.IsError || alarm.Advice == "" || time.Since(alarm.Since).Abs() > time.Hour {
		t.Errorf("incomplete alarm in %+v", alarms)
	}
	wantErr(t, b.Join(ctx, address(start(t, Config{Name: "c"}))), nil)
	b.Close()
	if !strings.Contains(log.String(), "error: not-joined: "+alarm.Text) {
		t.Errorf("the alarm is not in the log:\n%s", &log)
	}
}

func TestRotatedKeyAdmitsNewMember(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	wantErr(t, a.SetClusterKeys(ctx, nil), ErrInvalid)
	for _, step := range []string{"12", "21", "2"} {
		wantErr(t, a.SetClusterKeys(ctx, keys(step)), nil)
	}
	path := t.TempDir() + "/keys"
	wantErr(t, os.WriteFile(path, keys("2"), 0o600), nil)
	b := start(t, Config{Name: "b", KeyFile: path}, a)
	await(a, EventUp, "b")
	wantErr(t, b.SetClusterKeys(ctx, keys("3")), ErrInvalid)
}

func TestMembersOmitsDepartedAndDead(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	start(t, Config{Name: "survivor"}, a)
	await(a, EventUp, "survivor")
	for status, leaveCtx := range map[Status]context.Context{StatusLeft: ctx, StatusDead: canceled()} {
		name := status.String()
		node := start(t, Config{Name: name}, a)
		await(node, EventJoined, name)
		addr := await(a, EventUp, name).Addr
		wantErr(t, node.Leave(leaveCtx), leaveCtx.Err())
		await(a, EventType(name), name)
		member, _ := a.Member(name)
		wantEqual(t, member, Member{Name: name, Zone: "default", Addr: addr, Status: status})
		wantEqual(t, len(a.Members()), 2)
		wantEqual(t, node.LocalMember().Addr, addr)
		wantErr(t, a.Send(ctx, name, nil), ErrUnreachable)
	}
}

func TestCanceledLeaveInterruptsEarlierLeave(t *testing.T) {
	t.Parallel()
	a := start(t, Config{Name: "a"})
	b := start(t, Config{Name: "b"}, a)
	await(b, EventJoined, "b")
	a.Leave(canceled())
	first := make(chan error)
	go func() { first <- b.Leave(ctx) }()
	eventually(func() bool { return errors.Is(b.WaitJoined(ctx), ErrClosed) })
	wantErr(t, b.Leave(canceled()), context.Canceled)
	wantErr(t, <-first, nil)
}

func TestInvalidConfigIsExplainedInGoTerms(t *testing.T) {
	long, junk := strings.Repeat("x", 64), []byte("junk")
	manyTags := map[string]string{}
	for _, name := range "abcdefghijklm" {
		manyTags[string(name)] = ""
	}
	for want, change := range map[string]func(*Config){
		"Config.Cluster":       func(c *Config) { c.Cluster = "" },
		"Config.Name":          func(c *Config) { c.Name = "a\x00b" },
		"Config.Zone":          func(c *Config) { c.Zone = long },
		"Config.Profile":       func(c *Config) { c.Profile = "moon" },
		"Config.Advertise":     func(c *Config) { c.Advertise = "224.0.0.1" },
		"Config.ClusterKeys":   func(c *Config) { c.ClusterKeys = junk },
		"Config.NodeKey":       func(c *Config) { c.NodeKey = junk },
		"Config.AuthorityKey":  func(c *Config) { c.AuthorityKey = junk },
		"Config.Certificate":   func(c *Config) { c.Certificate = junk },
		"Config.PermissiveFor": func(c *Config) { c.PermissiveFor = -1 },
		"cn=x,role=admin":      func(c *Config) { c.Tags = map[string]string{"subject": "cn=x,role=admin"} },
		"x role=admin":         func(c *Config) { c.Tags = map[string]string{"subject": "x role=admin"} },
		"role=admin":           func(c *Config) { c.Tags = map[string]string{"role=admin": ""} },
		"13 tags":              func(c *Config) { c.Tags = manyTags },
		"bandwidth_limit=lots": func(c *Config) { c.Settings = map[string]string{"bandwidth_limit": "lots"} },
		"max_pause":            func(c *Config) { c.Settings = map[string]string{"max_pause": "1000h"} },
		"starling keygen":      func(c *Config) { c.ClusterKeys = nil },
	} {
		config := Config{Cluster: "test", Name: "a", Listen: "127.0.0.1:0", ClusterKeys: keys("1")}
		change(&config)
		_, err := Start(config)
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "options.") {
			t.Errorf("got %v, want ErrInvalid that mentions %q", err, want)
		}
	}
}

func TestStartWrapsSystemErrors(t *testing.T) {
	_, err := Start(Config{Cluster: "test", Name: "b", Listen: address(start(t, Config{Name: "a"})), Insecure: true})
	wantErr(t, err, syscall.EADDRINUSE)
	_, err = Start(Config{Cluster: "test", Name: "b", Listen: "127.0.0.1:0", KeyFile: t.TempDir() + "/missing"})
	wantErr(t, err, fs.ErrNotExist)
}

func TestInvalidCallsMatchTheirErrors(t *testing.T) {
	a := start(t, Config{Name: "a"})
	wantErr(t, a.Delete("load"), nil)
	wantErr(t, a.Set("", nil), ErrInvalid)
	wantErr(t, a.Set("starling/x", nil), ErrInvalid)
	wantErr(t, a.Set("x", make([]byte, MaxValueSize+1)), ErrTooLarge)
	wantErr(t, a.SetWithTTL("x", nil, 0), ErrInvalid)
	wantErr(t, a.SetWithTTL("x", nil, MaxTTL), nil)
	wantErr(t, a.Send(ctx, "nobody", nil), ErrNoMember)
	wantErr(t, a.Send(ctx, "a", make([]byte, MaxMessageSize+1)), ErrTooLarge)
	wantErr(t, a.SetCertificate([]byte("junk")), ErrInvalid)
	_, err := a.NewPool(PoolConfig{TableSize: 1000})
	wantErr(t, err, ErrInvalid)
	for err = nil; err == nil; {
		err = a.SendEvent("x", make([]byte, MaxEventSize))
	}
	wantErr(t, err, ErrQuota)
}

func TestProbesAppearInCountersAndRTT(t *testing.T) {
	t.Parallel()
	b := start(t, Config{Name: "b"}, start(t, Config{Name: "a"}))
	eventually(func() bool { return b.RTT().Count > 0 })
	if rtt := b.RTT(); rtt.P50 <= 0 || rtt.P90 < rtt.P50 || rtt.P99 < rtt.P90 || rtt.Max <= 0 || rtt.Sum <= 0 {
		t.Errorf("inconsistent summary %+v", rtt)
	}
	if rtt, ok := b.MemberRTT("a"); !ok || rtt <= 0 {
		t.Errorf("the RTT to a probed member is %v, %v", rtt, ok)
	}
	if rtt, ok := b.MemberRTT("nobody"); ok {
		t.Errorf("the RTT to an unknown member is %v", rtt)
	}
	for _, name := range []string{"local_health_score", "probes.failed", "drops.count/CHECKSUM"} {
		if _, ok := b.Counters()[name]; !ok {
			t.Errorf("counter %q is missing", name)
		}
	}
}

func TestCloseIsSafeDuringOtherCalls(t *testing.T) {
	a := start(t, Config{Name: "a"})
	pool := newPool(t, a, PoolConfig{})
	var callers sync.WaitGroup
	for i := 0; i < 8; i++ {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for !errors.Is(a.Set("x", nil), ErrClosed) {
				pool.PickN(1, 2)
				a.Members()
				a.Alarms()
				a.Counters()
				a.Join(ctx, address(a))
			}
			a.Close()
		}()
	}
	awaitChange(t, subscribe(t, a, SubscriptionConfig{Prefix: "x"}), ChangeSet)
	wantErr(t, a.Leave(ctx), nil)
	callers.Wait()
	for _, err := range []error{a.WaitJoined(ctx), a.Join(ctx, "seed"), a.SetClusterKeys(ctx, keys("1")), a.SetCertificate(nil)} {
		wantErr(t, err, ErrClosed)
	}
	if _, ok := pool.Pick(1); ok || a.Members() != nil || a.Keys("a") != nil || a.Alarms() != nil {
		t.Error("a closed node still returns data")
	}
	pool.Close()
}

func TestCrashNoticeNeedsTheCompanion(t *testing.T) {
	start(t, Config{Name: "a", CrashNotice: true})
	t.Setenv("STARLING_NOTICE", "/missing")
	_, err := Start(Config{Cluster: "c", Name: "b", Listen: "127.0.0.1:0", Insecure: true, CrashNotice: true})
	wantEqual(t, err != nil && strings.Contains(err.Error(), "cannot run '/missing'"), true)
}
