// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/alarm.h>
import "C"

import "time"

// Counters returns the node's counters and gauges by name, such as "probes.failed" or "local_health_score" (the
// local health score, where 0 is best). A label follows a slash, as in "drops.count/CHECKSUM".
//
// The names are those of "starling --json stats". In addition, "go.messages_dropped" counts the
// messages that did not fit in the channel of [Node.Messages].
func (n *Node) Counters() map[string]uint64 {
	first := C.struct_sl_counter{size_bytes: C.sizeof_struct_sl_counter}
	list := readAll(first, 512, func(array *C.struct_sl_counter, capacity C.uint) int {
		return int(C.sl_node_counters(n.node, array, capacity))
	})
	counters := map[string]uint64{"go.messages_dropped": n.droppedMessages.Load()}
	for _, counter := range list {
		name := C.GoString(counter.name)
		if label := C.GoString(counter.item); label != "" {
			name += "/" + label
		}
		counters[name] = uint64(counter.value)
	}
	return counters
}

// RTTSummary summarizes round-trip times. It has the fields of a Prometheus summary.
type RTTSummary struct {
	Count              uint64
	Sum                time.Duration
	P50, P90, P99, Max time.Duration
}

// RTT returns the round-trip times of this node's direct probes to all members since it started.
func (n *Node) RTT() RTTSummary {
	counters := n.Counters()
	return RTTSummary{
		Count: counters["probe_rtt_ns.count"],
		Sum:   time.Duration(counters["probe_rtt_ns.sum"]),
		P50:   time.Duration(counters["probe_rtt_ns.p50"]),
		P90:   time.Duration(counters["probe_rtt_ns.p90"]),
		P99:   time.Duration(counters["probe_rtt_ns.p99"]),
		Max:   time.Duration(counters["probe_rtt_ns.max"]),
	}
}

// Alarm is a problem that the node currently has. starling-alarms(7) explains each one.
type Alarm struct {
	Name    string // stable identifier, such as "cert-expiring"
	Subject string // the seed or zone concerned, if any
	Text    string // what is wrong
	Advice  string // the remedy, which refers to options by their names in starlingd
	IsError bool   // false for a warning
	Since   time.Time
}

// Alarms returns the active alarms, oldest first. Config.Log receives the start and end of each.
func (n *Node) Alarms() []Alarm {
	first := C.struct_sl_node_alarm{size_bytes: C.sizeof_struct_sl_node_alarm}
	n.mu.Lock()
	defer n.mu.Unlock()
	list := readAll(first, 4, func(array *C.struct_sl_node_alarm, capacity C.uint) int {
		return int(C.sl_node_alarms(n.node, array, capacity))
	})
	var alarms []Alarm
	for i := range list {
		alarm := &list[i]
		alarms = append(alarms, Alarm{
			Name:    C.GoString(&alarm.name[0]),
			Subject: C.GoString(&alarm.subject[0]),
			Text:    C.GoString(&alarm.text[0]),
			Advice:  C.GoString(&alarm.advice[0]),
			IsError: bool(alarm.is_error),
			Since:   time.Unix(0, int64(alarm.since_ns)),
		})
	}
	return alarms
}
