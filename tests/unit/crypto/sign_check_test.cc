// SPDX-License-Identifier: BSD-3-Clause
// The records of an input that pass the checker, and the cost of checking.
#include <functional>

#include "lib/wire/input.h"
#include "lib/wire/record_prefix.h"
#include "tests/unit/crypto/signed_fixture.h"

namespace
{

class SignatureCheck : public SignedCluster
{
  protected:
    SignatureCheck() : memory_(sl_input_bytes(SL_FRAME_BYTES))
    {
        cluster.start(1, {});
        check_->cluster = hash_;
        check_->view = sl_engine_view(cluster.node(1).engine);
        check_->credentials = &keys_of(1).credentials;
        check_->verify = sl_ed25519_verify;
        input_ = (sl_input *)memory_.data();
    }

    void check(uint8_t frame_type, const std::vector<Bytes> &records)
    {
        input_->header.type = frame_type;
        input_->records_bytes = 0;
        for (const Bytes &record : records) {
            memcpy(input_->records + input_->records_bytes, record.data(), record.size());
            input_->records_bytes = (uint16_t)(input_->records_bytes + record.size());
        }
        sl_sign_check_input(check_.get(), cluster.wall_s * 1000000, input_);
    }

    Bytes remaining_records() const
    {
        return Bytes(input_->records, input_->records + input_->records_bytes);
    }

    // An accusation of some member in the name of `accuser`, signed with the key of `signer`.
    Bytes accusation(uint64_t word, const std::string &accuser, int signer)
    {
        const uint8_t blank[SL_SIGNATURE_BYTES] = {};
        Bytes out(SL_RECORD_SIGNED_ACCUSATION_BYTES);
        sl_record_write_signed_accusation(out.data(), (uint32_t)out.size(), 5, word, id_of(accuser),
                                          blank);
        return sign(out, signer);
    }

    const Bytes good_ = claim("n2", sl_word(1000, 0, SL_ALIVE), 2, 2);
    const Bytes accusation_ = [] {
        Bytes out(SL_RECORD_ACCUSATION_BYTES);
        sl_record_write_accusation(out.data(), (uint32_t)out.size(), 5, sl_word(7, 0, SL_DEAD), 6);
        return out;
    }();
    std::unique_ptr<sl_sign_check> check_ = std::make_unique<struct sl_sign_check>();
    Bytes memory_;
    sl_input *input_;
};

TEST_F(SignatureCheck, SecondCopyIsNotVerifiedAgain)
{
    check(SL_FRAME_GOSSIP, {good_, good_});
    check(SL_FRAME_GOSSIP, {good_});
    EXPECT_EQ(remaining_records(), good_);
    EXPECT_EQ(check_->verified_count, 1u);
}

TEST_F(SignatureCheck, BadSignatureIsNotCached)
{
    Bytes bad = good_;
    bad.back() ^= 1;
    for (int i = 0; i < 2; i++) {
        check(SL_FRAME_GOSSIP, {bad, good_});
        EXPECT_EQ(remaining_records(), good_);
        EXPECT_EQ(input_->refused_count, 1);
    }
    EXPECT_EQ(check_->verified_count, 3u);
}

TEST_F(SignatureCheck, AccusationsAreStrippedFromAckButKeptInSync)
{
    check(SL_FRAME_ACK, {accusation_, good_});
    EXPECT_EQ(remaining_records(), good_);
    check(SL_FRAME_SYNC, {accusation_, good_});
    EXPECT_EQ(remaining_records().size(), accusation_.size() + good_.size());
    EXPECT_TRUE(input_->is_checked);
}

TEST_F(SignatureCheck, TruncatedRecordIsDropped)
{
    Bytes truncated = good_;
    truncated.resize(truncated.size() - 1);
    check(SL_FRAME_GOSSIP, {truncated});
    EXPECT_EQ(remaining_records(), Bytes());
}

// ---- accusations ----

TEST_F(SignatureCheck, AccusationMustBeSignedByAccuser)
{
    const uint64_t word = sl_word(7, 3, SL_SUSPECT);
    const Bytes good = accusation(word, "n1", 1);
    check(SL_FRAME_GOSSIP, {good, accusation(word, "n1", 2), accusation(word, "n2", 1)});
    EXPECT_EQ(remaining_records(), good);
    EXPECT_EQ(input_->refused_count, 2);
}

TEST_F(SignatureCheck, AccusationSignatureCoversIncarnation)
{
    Bytes replayed = accusation(sl_word(7, 3, SL_SUSPECT), "n1", 1);
    sl_be64_store(&replayed[SL_RECORD_AT_WORD], sl_word(7, 4, SL_SUSPECT));
    check(SL_FRAME_GOSSIP, {replayed});
    EXPECT_EQ(remaining_records(), Bytes());
}

TEST_F(SignatureCheck, SignatureOfSuspectRecordIsAlsoValidForDeadRecord)
{
    Bytes death = accusation(sl_word(7, 3, SL_SUSPECT), "n1", 1);
    death[0] = SL_RECORD_DEAD;
    sl_be64_store(&death[SL_RECORD_AT_WORD], sl_word(7, 3, SL_DEAD));
    check(SL_FRAME_GOSSIP, {death});
    EXPECT_EQ(remaining_records(), death);
}

} // namespace
