// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <starling/agent.h>
import "C"

import (
	"sort"
	"strings"
	"time"
)

// Config configures a node. Set Cluster, Name, and exactly one of KeyFile, ClusterKeys, and Insecure.
type Config struct {
	// Cluster is the cluster's name, which must be the same on all members.
	Cluster string
	// Name is the node's name, which must be unique in the cluster. Names have up to 63 bytes.
	Name string
	// Zone is the node's failure domain. The default is "default".
	Zone string
	// Tags describe the node, for example {"role": "cache"}. Other members have them before they
	// report the node as up. Use up to 12, with 256 bytes in total, and no commas or whitespace.
	Tags map[string]string

	// Seeds lists up to 64 IP addresses or DNS names of members, with an optional port that defaults
	// to that of Listen. Without seeds, the node bootstraps a cluster of its own.
	Seeds []string
	// Listen is the UDP address to bind. The default is ":7947", and port 0 selects an ephemeral port.
	// The node always binds a single IP address. For an empty or wildcard host, that is Advertise if
	// it is local, or else the source address of the route to the seeds or of the default route.
	Listen string
	// Advertise is the address at which other members reach the node, with an optional port. The
	// default is the bound address.
	Advertise string

	// KeyFile is the path of a file from "starling keygen". The node reloads it when it changes.
	KeyFile string
	// ClusterKeys is the contents of a key file: one line per key, such as "AES-128-GCM", a space, and 32
	// random bytes in hexadecimal. Rotate them with Node.SetClusterKeys.
	ClusterKeys []byte
	// Insecure disables encryption and authentication.
	Insecure bool
	// NodeKey, AuthorityKey, and Certificate are the contents of the files from "starling cert", for
	// clusters whose members sign. AuthorityKey is the authority's public key.
	NodeKey, AuthorityKey, Certificate []byte
	// PermissiveFor is how long after Start a node with NodeKey still accepts members that do not sign.
	// Use it to enable signing in a running cluster.
	PermissiveFor time.Duration

	// Profile is "lan" (the default), "wan", "fast", or "metered". Use the same on all members.
	Profile string
	// Neighbors and NeighborTag, such as "role=hop", select up to 256 members to probe every
	// 10 ms. One that misses three probes is down on this node. Raise "bandwidth_limit" to allow for them.
	Neighbors   []string
	NeighborTag string
	// StartDrained keeps the node out of all pools until you call Node.Resume.
	StartDrained bool
	// CrashNotice starts the companion process starling-notice, which tells the other members at once
	// if this process ends, or closes the node, without leaving. It is installed with libstarling.
	CrashNotice bool
	// ControlSocket is the path of a socket for "starling --socket" and starling-web, with mode 0660.
	// The default is none.
	ControlSocket string
	// Settings sets "dscp", "bootstrap", and any protocol option of starlingd by name, for example
	// {"bandwidth_limit": "1MB", "max_pause": "2s"}. It also accepts
	// "on_stale", "stale_after", and "grace_period".
	Settings map[string]string

	// Voters names up to 7 members that grant the leases of all Groups. Set the same list on each voter
	// and candidate. A voter needs no Groups.
	Voters []string
	// VotersVersion starts at 1, the default. Each later version must add or remove exactly one voter.
	VotersVersion uint16
	// LeaseDuration is about how long a failover takes: 100 ms to 4 s. The default is twice max_pause.
	LeaseDuration time.Duration
	// Groups lists up to 90 failover groups, of which one with a table counts twice; see Node.Group and
	// Node.SetGroups.
	Groups []GroupConfig

	// Log receives log messages, including alarms, with the level "error", "warning", or "notice".
	// It delays events and closing while it runs, and must not call Node.Close or Node.Leave. If it
	// is nil, errors and warnings go to the standard logger.
	Log func(level, message string)
}

// fieldNames rewrites the library's error messages in terms of Config.
var fieldNames = strings.NewReplacer(
	"options.cluster", "Config.Cluster",
	"options.name", "Config.Name",
	"options.zone", "Config.Zone",
	"options.keys", "Config.ClusterKeys",
	"options.node_key", "Config.NodeKey",
	"options.authority_key", "Config.AuthorityKey",
	"options.certificate", "Config.Certificate",
	"options.profile", "Config.Profile",
	"lease_duration", "Config.LeaseDuration",
	"require_quorum = no", "GroupConfig.QuorumOptional",
	"options.failover", "Config.Voters",
	"`retiring = ", "`GroupConfig.Retiring = ",
	"`starling group`", "Group.Status",
	"options.neighbors", "Config.Neighbors",
	"options.neighbor_tag", "Config.NeighborTag",
	"options.v4 or v6", "Config.Listen or Config.Advertise",
	" (use v4 for IPv4 and v6 for IPv6)", "",
	", or set options.random", "",
)

// tagSeparators are forbidden in tags, because the library splits its tag list at them.
const tagSeparators = ", \t"

// validate rejects values that would change meaning when converted to C. The library checks the rest.
func (c *Config) validate() error {
	if c.PermissiveFor < 0 {
		return newError("start", ErrInvalid, "Config.PermissiveFor is %v; it must not be negative", c.PermissiveFor)
	}
	for name, value := range c.Tags {
		if name == "" || strings.Contains(name, "=") || strings.ContainsAny(name+value, tagSeparators) {
			return newError("start", ErrInvalid,
				"invalid tag %q: %q in Config.Tags: use a name without '=', and no commas or whitespace", name, value)
		}
	}
	return validateGroups("start", c.Groups)
}

// formatPairs returns NAME=VALUE strings, sorted so that errors are reproducible.
func formatPairs(values map[string]string) []string {
	var list []string
	for name, value := range values {
		list = append(list, name+"="+value)
	}
	sort.Strings(list)
	return list
}

func (c *Config) options(a *arena) *C.struct_sl_agent_options {
	settings := formatPairs(c.Settings)
	if c.StartDrained {
		settings = append(settings, "start_drained=yes")
	}
	if c.CrashNotice {
		settings = append(settings, "crash_notice=yes")
	}
	node := (*C.struct_sl_node_options)(a.alloc(C.sizeof_struct_sl_node_options))
	*node = C.struct_sl_node_options{
		size_bytes:    C.sizeof_struct_sl_node_options,
		cluster:       a.optional([]byte(c.Cluster)),
		name:          a.optional([]byte(c.Name)),
		zone:          a.optional([]byte(c.Zone)),
		profile:       a.optional([]byte(c.Profile)),
		keys:          a.optional(c.ClusterKeys),
		node_key:      a.optional(c.NodeKey),
		authority_key: a.optional(c.AuthorityKey),
		certificate:   a.optional(c.Certificate),
		settings:      a.strings(settings),
		failover:      c.failover(a),

		unsigned_for_ns: C.uint64_t(c.PermissiveFor),
		neighbors:       a.strings(c.Neighbors),
		neighbor_tag:    a.optional([]byte(c.NeighborTag)),
	}
	return &C.struct_sl_agent_options{
		size_bytes:  C.sizeof_struct_sl_agent_options,
		node:        node,
		seeds:       a.strings(c.Seeds),
		listen:      a.optional([]byte(c.Listen)),
		advertise:   a.optional([]byte(c.Advertise)),
		key_file:    a.optional([]byte(c.KeyFile)),
		tags:        a.optional([]byte(strings.Join(formatPairs(c.Tags), ","))),
		is_insecure: C.bool(c.Insecure),

		control_socket: a.optional([]byte(c.ControlSocket)),
	}
}
