/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Members that change their key by notes to each other, without a network. */
#include <functional>
#include <map>
#include <optional>

#include "lib/rotation/rotation.h"
#include "tests/unit/seal_fixture.h"

namespace rotation_test
{

using seal_test::CLUSTER;
using seal_test::group_key;
using seal_test::suites;

struct Member {
    bool is_live = true, is_gone = false;
    sl_key_ring ring{};
    sl_rotation rotation{};
    uint64_t offered_target = 0;
    sl_key_offer offer{};
    std::optional<sl_key_note> said;

    uint16_t used() const
    {
        return ring.keys[ring.used].id;
    }
    bool has(uint16_t id) const
    {
        return sl_key_ring_find(&ring, id) != nullptr;
    }
};

/* Ids are 1 and upwards. All begin with group_key(1). */
struct Cluster {
    std::map<uint64_t, Member> members;
    std::map<std::pair<uint64_t, uint64_t>, bool> is_cut; /* from, to: old notes are seen */
    std::map<std::pair<uint64_t, uint64_t>, std::optional<sl_key_note>> seen;
    uint64_t now_ns = 1000000000000;
    uint8_t salts = 0;

    explicit Cluster(uint64_t count)
    {
        for (uint64_t id = 1; id <= count; id++)
            add(id);
    }
    Member &add(uint64_t id)
    {
        const sl_group_key key = group_key(1);
        EXPECT_EQ(sl_key_ring_install(&members[id].ring, &key), 0);
        return members[id];
    }

    void offer(Member &m)
    {
        const sl_group_key *older = &m.ring.keys[m.ring.used];
        const sl_group_key *key = sl_key_ring_find(&m.ring, sl_key_target_id(m.rotation.target));
        uint8_t salt[SL_OFFER_SALT_BYTES] = {++salts};
        m.offer = sl_key_offer_make(&suites()[older->suite], CLUSTER, older, key, salt);
        m.offered_target = m.rotation.target;
    }
    void make_room(Member &m, const sl_rotation_survey &survey) const
    {
        const uint16_t spare = sl_rotation_spare(&survey);
        if (spare != 0) {
            EXPECT_EQ(sl_key_ring_retire(&m.ring, spare), 0);
        }
    }
    /* Returns the new key's id. */
    uint16_t rotate(uint64_t id, uint8_t secret, uint64_t began_s)
    {
        Member &m = members[id];
        make_room(m, look(id));
        sl_group_key key = group_key(secret);
        key.standing = SL_KEY_ROTATED;
        EXPECT_EQ(sl_key_ring_install(&m.ring, &key), 0);
        m.rotation.target = sl_key_target(began_s, key.id);
        m.rotation.settling = SL_ROTATION_WAIT;
        m.rotation.is_recalled = false;
        offer(m);
        say(id);
        return key.id;
    }
    /* It forgets all but its key file, which has the key in use first. */
    void restart(uint64_t id)
    {
        Member &m = members[id];
        std::swap(m.ring.keys[0], m.ring.keys[m.ring.used]);
        m.ring.used = 0;
        m.rotation = {};
        m.offered_target = 0;
        m.said.reset();
    }
    sl_key_note note_of(const Member &m) const
    {
        sl_key_note note = sl_key_note_of(&m.ring, m.rotation.target);
        note.has_offer = m.ring.count > 1 && m.offered_target == note.target && note.target != 0;
        note.offer = m.offer;
        note.is_recalled = m.rotation.is_recalled;
        return note;
    }
    void say(uint64_t id)
    {
        members[id].said = note_of(members[id]);
    }

    void by_hand(uint64_t id, const std::function<int(sl_key_ring *)> &change)
    {
        Member &m = members[id];
        EXPECT_EQ(change(&m.ring), 0);
        sl_rotation_survey survey = look(id);
        sl_rotation_yield(&m.rotation, &survey);
        say(id);
    }

    sl_rotation_survey look(uint64_t id, std::vector<uint64_t> *behind = nullptr)
    {
        const Member &self = members[id];
        sl_rotation_survey survey;
        sl_rotation_survey_begin(&survey, &self.rotation, &self.ring, id);
        for (const auto &[other, m] : members) {
            if (m.is_gone)
                continue;
            auto &note = seen[{other, id}];
            if (!is_cut[{other, id}])
                note = other == id ? std::optional<sl_key_note>(note_of(m)) : m.said;
            if (sl_rotation_survey_add(&survey, other, m.is_live, note ? &*note : nullptr) &&
                behind != nullptr)
                behind->push_back(other);
        }
        return survey;
    }

    void apply(Member &m, sl_rotation_step step, const sl_rotation_survey &survey)
    {
        uint16_t id = sl_key_target_id(m.rotation.target);
        if (step == SL_ROTATION_INSTALL) {
            make_room(m, survey);
            const sl_group_key *older = sl_key_ring_find(&m.ring, survey.offer.under);
            sl_group_key key;
            ASSERT_TRUE(sl_key_offer_open(&survey.offer, &suites()[older->suite], CLUSTER, older,
                                          id, &key));
            key.standing = SL_KEY_ROTATED;
            ASSERT_EQ(sl_key_ring_install(&m.ring, &key), 0);
        } else if (step == SL_ROTATION_OFFER) {
            offer(m);
        } else if (step == SL_ROTATION_USE) {
            ASSERT_EQ(sl_key_ring_use(&m.ring, id), 0);
        } else if (step == SL_ROTATION_RETIRE) {
            while (m.ring.count > 1)
                ASSERT_EQ(sl_key_ring_retire(&m.ring, m.ring.keys[m.ring.keys[0].id == id].id), 0);
        }
    }

    sl_rotation_step turn(uint64_t id)
    {
        Member &m = members[id];
        sl_rotation_survey survey = look(id);
        sl_rotation_step step = sl_rotation_next(&m.rotation, &survey, now_ns);
        apply(m, step, survey);
        survey.ring = &m.ring;
        if (sl_rotation_must_tell(&survey) || m.said)
            say(id);
        return step;
    }

    /* Expects that every member can open the frames of every live member. */
    void expect_all_hear_each_other() const
    {
        for (const auto &[a, from] : members) {
            for (const auto &[b, to] : members) {
                bool both = from.is_live && to.is_live && !from.is_gone && !to.is_gone;
                EXPECT_TRUE(!both || to.has(from.used())) << a << " to " << b;
            }
        }
    }

    void seconds(int count)
    {
        for (int i = 0; i < count; i++, now_ns += 1000000000) {
            for (auto &[id, m] : members) {
                if (m.is_live && !m.is_gone)
                    turn(id);
                expect_all_hear_each_other();
            }
        }
    }

    /* All that live have this key alone. */
    bool is_done(uint16_t id) const
    {
        for (const auto &[other, m] : members) {
            if (m.is_live && !m.is_gone && (m.ring.count != 1 || m.used() != id))
                return false;
        }
        return true;
    }
};

} // namespace rotation_test
