// SPDX-License-Identifier: BSD-3-Clause
// With signing enabled, a single accusation is not enough to declare a member dead.
#include <set>

#include "lib/wire/accusers_record.h"
#include "tests/unit/single_engine.h"

namespace
{

using namespace single_engine;

class Accusers : public SingleEngine
{
  protected:
    static constexpr uint32_t kNew = 4; // number of members that tests add later

    // Even-numbered members are in zone "east". The others and this node are in "west".
    void SetUp() override
    {
        config.credentials = &credentials_;
        config.max_members += kNew;
        strcpy(config.zone, zone_of(1));
        create();
        for (uint32_t i = 1; i <= kMembers; i++) {
            std::string name = name_of(i);
            sl_identity identity = identity_of(i, name);
            identity.zone = zone_of(i);
            identity.zone_bytes = (uint8_t)strlen(identity.zone);
            sl_preload_member member = {id_of(i), kWord, &identity};
            ASSERT_EQ(sl_engine_preload(e, &member, 1), 0);
        }
    }

    static const char *zone_of(uint32_t i)
    {
        return i % 2 == 0 ? "east" : "west";
    }

    // Delivers a record as if its signature had been verified.
    void receive_verified(const Bytes &record)
    {
        sl_input *input = make_input(SL_FRAME_GOSSIP);
        memcpy(input->records, record.data(), record.size());
        input->records_bytes = (uint16_t)record.size();
        input->record_count = 1;
        input->is_checked = true;
        step(input);
    }

    Bytes signed_alive(uint32_t i, uint64_t word) const
    {
        const uint8_t tail[SL_TAIL_BYTES] = {};
        std::string name = name_of(i);
        sl_identity identity = identity_of(i, name);
        identity.signed_last = {word, tail, sizeof(tail)};
        Bytes out(SL_RECORD_ALIVE_BYTES_MAX + SL_TAIL_BYTES_MAX);
        out.resize(sl_record_write_signed(out.data(), (uint32_t)out.size(), id_of(i), &identity));
        return out;
    }

    // Builds a DEAD record for member i, issued by member kMembers - accuser. Accuser 0 is the
    // sender of all frames.
    Bytes dead_by(uint32_t i, uint32_t accuser) const
    {
        return dead_by_id(i, id_of(kMembers - accuser));
    }
    Bytes dead_by_id(uint32_t i, uint64_t accuser_id) const
    {
        const uint8_t signature[SL_SIGNATURE_BYTES] = {1};
        Bytes out(SL_RECORD_SIGNED_ACCUSATION_BYTES);
        sl_record_write_signed_accusation(out.data(), (uint32_t)out.size(), id_of(i),
                                          sl_word_with_status(kWord, SL_DEAD), accuser_id,
                                          signature);
        return out;
    }

    sl_status status_of(uint32_t i) const
    {
        return sl_word_status(sl_view_word(sl_engine_view(e), id_of(i)));
    }

    void confirm_death(uint32_t i)
    {
        for (uint32_t accuser = 1; accuser <= 4; accuser++)
            receive_verified(dead_by(i, accuser));
    }

    // Builds a request about member i from a node that has accusers 1 to `known`.
    Bytes request(uint32_t i, uint32_t known) const
    {
        sl_want_accusers want = {id_of(i), {}};
        for (uint32_t k = 0; k < known; k++)
            want.known[k] = sl_accuser_fingerprint(id_of(kMembers - 1 - k));
        Bytes out(SL_WANT_ACCUSERS_BYTES);
        sl_want_accusers_write(out.data(), &want);
        return out;
    }

    // Delivers a record, and returns the records of the frames that are sent in response.
    Bytes reply_to(const Bytes &record)
    {
        Bytes reply;
        step(nullptr);
        sent.clear();
        receive({record});
        for (const Sent &frame : sent)
            reply.insert(reply.end(), frame.bytes.begin() + SL_HEADER_BYTES, frame.bytes.end());
        return reply;
    }

    const sl_credentials credentials_ = {};
};

TEST_F(Accusers, ThreeAdversariesCannotKillResponsiveMember)
{
    for (int round = 0; round < 100; round++) {
        for (uint32_t adversary = 0; adversary < 3; adversary++)
            receive_verified(dead_by(5, adversary));
        run(500 * kMs);
        ASSERT_NE(status_of(5), SL_DEAD) << round;
    }
}

// The adversary can time its accusation by probing the member continuously.
TEST_F(Accusers, AdversaryCannotGetBrieflyPausedMemberDeclaredDead)
{
    acks = false;
    receive_verified(dead_by(5, 0));
    run(config.max_pause_ns);
    acks = true;
    EXPECT_EQ(status_of(5), SL_SUSPECT);
    run(2 * config.suspicion_max_ns);
    EXPECT_NE(status_of(5), SL_DEAD);
}

TEST_F(Accusers, FourAccusersConfirmDeath)
{
    for (uint32_t accuser = 1; accuser <= 4; accuser++)
        receive_verified(dead_by(5, accuser));
    run(config.dissemination_ns + kS);
    EXPECT_EQ(status_of(5), SL_DEAD);
}

TEST_F(Accusers, MustSpanTwoZonesToConfirmDeath)
{
    for (uint32_t accuser = 2; accuser <= 2 * SL_ACCUSERS_MAX; accuser += 2)
        receive_verified(dead_by(5, accuser));
    run(config.dissemination_ns + kS);
    EXPECT_EQ(status_of(5), SL_SUSPECT);
    receive_verified(dead_by(5, 1));
    run(config.dissemination_ns + kS);
    EXPECT_EQ(status_of(5), SL_DEAD);
}

TEST_F(Accusers, UnknownAccusersDoNotConfirmDeath)
{
    for (uint32_t i = 1; i <= kNew; i++)
        receive_verified(dead_by_id(5, id_of(kMembers + i)));
    receive_verified(dead_by(5, 1));
    receive_verified(dead_by(5, 2));
    run(config.dissemination_ns + kS);
    EXPECT_EQ(status_of(5), SL_SUSPECT);
}

TEST_F(Accusers, RecentlyJoinedMembersWithoutCertificateDoNotConfirmDeath)
{
    for (uint32_t i = 1; i <= kNew; i++)
        receive_verified(signed_alive(kMembers + i, kWord));
    for (sl_status expected : {SL_SUSPECT, SL_DEAD}) {
        for (uint32_t i = 1; i <= kNew; i++)
            receive_verified(dead_by_id(5, id_of(kMembers + i)));
        receive_verified(dead_by(5, 1));
        receive_verified(dead_by(5, 2));
        run(config.dissemination_ns + kS);
        EXPECT_EQ(status_of(5), expected);
        run(5 * config.suspicion_max_ns);
    }
}

TEST_F(Accusers, DeathInUnresponsiveZoneStillNeedsFourAccusers)
{
    sl_zone_mark_silent(e, sl_zones_get_index(&e->zones, sl_view_find(e->view, id_of(6), nullptr)));
    for (uint32_t accuser = 1; accuser <= 4; accuser++) {
        ASSERT_NE(status_of(6), SL_DEAD) << accuser;
        receive_verified(dead_by(6, accuser));
        run(config.dissemination_ns + 10 * kMs);
    }
    EXPECT_EQ(status_of(6), SL_DEAD);
}

TEST_F(Accusers, UnsignedAccusationsDoNotConfirmDeath)
{
    acks = false;
    for (uint32_t accuser = 1; accuser <= 2 * SL_ACCUSERS_MAX; accuser++) {
        Bytes record(SL_RECORD_ACCUSATION_BYTES);
        for (sl_status status : {SL_SUSPECT, SL_DEAD}) {
            sl_record_write_accusation(record.data(), (uint32_t)record.size(), id_of(5),
                                       sl_word_with_status(kWord, status),
                                       id_of(kMembers - accuser));
            receive({record});
        }
    }
    EXPECT_EQ(status_of(5), SL_ALIVE);
}

TEST_F(Accusers, UnverifiedAccusationsDoNotConfirmDeath)
{
    for (uint32_t accuser = 1; accuser <= 4; accuser++)
        receive({dead_by(5, accuser)});
    run(config.dissemination_ns + kS);
    EXPECT_EQ(status_of(5), SL_ALIVE);
}

TEST_F(Accusers, RefutedAccusationsDoNotConfirmDeath)
{
    receive_verified(signed_alive(5, sl_word_refute(kWord)));
    for (uint32_t accuser = 1; accuser <= 4; accuser++)
        receive_verified(dead_by(5, accuser));
    run(config.dissemination_ns + kS);
    EXPECT_EQ(status_of(5), SL_ALIVE);
}

TEST_F(Accusers, RemovalsDoNotConfirmDeath)
{
    for (uint32_t accuser = 1; accuser <= 4; accuser++) {
        Bytes removal(SL_RECORD_ACCUSATION_BYTES);
        sl_record_write_accusation(removal.data(), (uint32_t)removal.size(), id_of(5),
                                   sl_word_with_status(kWord, SL_LEFT), id_of(kMembers - accuser));
        receive({removal});
    }
    receive_verified(dead_by(5, 5));
    run(config.dissemination_ns + 10 * kMs);
    EXPECT_EQ(status_of(5), SL_SUSPECT);
}

TEST_F(Accusers, DeathRumorsCarrySignedAccusations)
{
    for (uint32_t accuser = 1; accuser <= 4; accuser++)
        receive_verified(dead_by(5, accuser));
    run(config.dissemination_ns + 5 * kS);
    ASSERT_EQ(status_of(5), SL_DEAD);
    std::set<uint64_t> named;
    for (const Sent &frame : sent) {
        if (!has_record(frame, id_of(5), SL_RECORD_DEAD))
            continue;
        for (const sl_record &r : frame.records) {
            if (r.id == id_of(5) && r.signature != nullptr)
                named.insert(r.accuser_id);
        }
    }
    EXPECT_EQ(named.size(), 4u);
}

TEST_F(Accusers, RumorsOfManyDeathsAreUnsigned)
{
    for (uint32_t i = 5; i < 10; i++)
        confirm_death(i);
    run(config.dissemination_ns + kMs);
    const Sent *round = next_round();
    ASSERT_NE(round, nullptr);
    ASSERT_FALSE(round->records.empty());
    for (const sl_record &r : round->records)
        EXPECT_EQ(r.signature, nullptr);
}

TEST_F(Accusers, UnsignedDeathCausesRequestUntilAccusersSuffice)
{
    EXPECT_EQ(reply_to(dead(5)), request(5, 0));
    receive_verified(dead_by(5, 1));
    EXPECT_EQ(reply_to(dead(5)), request(5, 1));
    confirm_death(5);
    EXPECT_EQ(reply_to(dead(5)), Bytes());
}

TEST_F(Accusers, RequestGetsOnlyMissingAccusersOfDeadMember)
{
    confirm_death(5);
    EXPECT_EQ(reply_to(request(5, 0)), Bytes()) << "the member can still refute";
    run(config.dissemination_ns + kS);
    EXPECT_EQ(reply_to(request(5, 0)).size(), 4u * SL_RECORD_SIGNED_ACCUSATION_BYTES);
    EXPECT_EQ(reply_to(request(5, 3)), dead_by(5, 4));
}

TEST_F(Accusers, RepliesToRequestFloodRespectBandwidthLimit)
{
    confirm_death(5);
    run(config.dissemination_ns + kS);
    for (int i = 0; i < 1000; i++) {
        receive({request(5, 0)});
        run(kMs);
    }
    EXPECT_LE(peak_bytes_per_second([](const Sent &) { return true; }), config.bandwidth_limit);
}

} // namespace
