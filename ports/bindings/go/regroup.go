// SPDX-License-Identifier: BSD-3-Clause

package starling

// #include <errno.h>
// #include <starling/table.h>
import "C"

import "context"

// definition holds what SetGroups can change about a group. It never changes once it is stored.
type definition struct {
	name    string
	names   []string // the candidates, and then those that are retiring
	options C.struct_sl_group_config
	tableID C.uint64_t // 0 if this node had no copy when the group was defined
	deleted bool
}

// candidates returns the names of the candidates that are not retiring.
func (d *definition) candidates() (names []string) {
	for i, name := range d.names {
		if d.options.retiring>>i&1 == 0 {
			names = append(names, name)
		}
	}
	return names
}

// slot is one of the library's group indexes in a change.
type slot struct {
	old    *Group       // nil if the index was vacant
	config *GroupConfig // nil if it will be vacant
	stays  bool         // config defines old, and not a new group
}

// validateGroups rejects values that would change meaning when converted to C.
func validateGroups(op string, groups []GroupConfig) error {
	for i, group := range groups {
		if group.Name == "" {
			return newError(op, ErrInvalid, "group %d has no Name", i)
		}
		if group.PreemptDelay < 0 {
			return newError(op, ErrInvalid, "PreemptDelay of group %s is %v; it must not be negative",
				group.Name, group.PreemptDelay)
		}
	}
	return nil
}

// SetGroups replaces Config.Groups while the node runs. You can update the nodes in any order. It
// applies the whole change or nothing, and waits if a drain or an earlier change is in progress.
//
// The order of the groups does not matter. A group keeps its [Group] and its eligibility if it keeps its
// name or its table. Candidates and higher quotas take effect within a term, whereas a new Name, Table,
// or QuorumOptional ends it. If this node has become a candidate, you can subscribe to the table at once.
//
// To remove a candidate that is running, move its name to GroupConfig.Retiring on all nodes. Remove it
// from there once GroupStatus.Retiring is empty.
//
// It returns [ErrInUse] if the change would drop a candidate that still takes part, or discard a table
// with keys, and [ErrInvalid] if a group is invalid, a quota is lower, or Config.Voters is empty.
func (n *Node) SetGroups(ctx context.Context, groups []GroupConfig) error {
	return n.setGroups(ctx, groups, 0)
}

// ForceSetGroups is like [Node.SetGroups], but never returns [ErrInUse]. It can lose a table's keys.
func (n *Node) ForceSetGroups(ctx context.Context, groups []GroupConfig) error {
	return n.setGroups(ctx, groups, C.SL_SET_GROUPS_FORCE)
}

func (n *Node) setGroups(ctx context.Context, groups []GroupConfig, flags C.uint32_t) error {
	const op = "set groups"
	if err := validateGroups(op, groups); err != nil {
		return err
	}
	return retry(ctx, op, func() error {
		n.groupsMu.Lock()
		defer n.groupsMu.Unlock()
		slots := assignSlots(*n.groups.Load(), groups)
		var result C.int
		err := n.call(op, func(message *C.char) C.int {
			result = n.applySlots(slots, flags, message)
			return result
		})
		if result == -C.EBUSY {
			err.(*opError).kind = ErrInUse
		}
		for _, s := range slots {
			if err == nil && s.old != nil && !s.stays {
				s.old.close()
			}
		}
		return err
	})
}

// assignSlots keeps each group at its index, as the library requires, and gives the new ones the lowest
// free indexes. It finds a renamed group by its table.
func assignSlots(old map[string]*Group, configs []GroupConfig) []slot {
	slots := make([]slot, C.SL_GROUPS_MAX+len(configs))
	byTable := map[string]*Group{}
	for _, g := range old {
		slots[g.index].old = g
		if table := C.GoString(&g.definition.Load().options.table[0]); table != "" {
			byTable[table] = g
		}
	}
	placed := make([]bool, len(configs))
	keep := func(i int, g *Group) {
		if g != nil && !placed[i] && !slots[g.index].stays {
			slots[g.index], placed[i] = slot{g, &configs[i], true}, true
		}
	}
	for i := range configs {
		keep(i, old[configs[i].Name])
	}
	for i := range configs {
		keep(i, byTable[configs[i].Table])
	}
	free := 0
	for i := range configs {
		for ; !placed[i]; free++ {
			if slots[free].config == nil {
				slots[free].config, placed[i] = &configs[i], true
			}
		}
	}
	return slots
}

// applySlots changes the groups in the library and then in the package. Meanwhile, it blocks only the
// readers of the groups that change. The caller holds n.mu.
func (n *Node) applySlots(slots []slot, flags C.uint32_t, message *C.char) C.int {
	options, count := make([]C.struct_sl_group_config, len(slots)), 0
	for i, s := range slots {
		options[i].size_bytes = C.sizeof_struct_sl_group_config
		if s.config != nil {
			options[i], count = s.config.options(), i+1
		}
		if s.old != nil && s.old.definition.Load().options != options[i] {
			s.old.changeMu.Lock()
			defer s.old.changeMu.Unlock()
		}
	}
	result := C.sl_failover_set_groups(n.node, 0, &options[0], C.uint32_t(count), flags, message)
	if result == 0 {
		n.defineGroups(slots)
	}
	return result
}

func (n *Node) startGroups(configs []GroupConfig) { n.defineGroups(assignSlots(nil, configs)) }

// defineGroups records the groups that the library has accepted, and starts watching the new ones.
func (n *Node) defineGroups(slots []slot) {
	groups := map[string]*Group{}
	for i, s := range slots {
		g := s.old
		if g != nil && !s.stays {
			g.definition.Store(&definition{name: g.definition.Load().name, deleted: true})
		}
		if s.config == nil {
			continue
		}
		if !s.stays {
			g = &Group{node: n, index: C.uint32_t(i), handle: n.node,
				changed: make(chan struct{}, 1), closing: make(chan struct{}), terms: make(chan *Term)}
			defer func() { go g.watch() }() // once events can wake it
		}
		g.definition.Store(&definition{name: s.config.Name, names: s.config.names(), options: s.config.options(),
			tableID: g.readTable(n.node).id})
		groups[s.config.Name] = g
	}
	n.groups.Store(&groups)
}
