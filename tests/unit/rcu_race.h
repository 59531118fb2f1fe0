/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* RCU support with TSan annotations, for tests that race a writer against readers. */
#include <urcu/urcu-qsbr.h>

#include <atomic>
#include <cstddef>

#include "lib/base/grace_period.h"

#if defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

/* liburcu stops its call_rcu thread but never joins it. */
extern "C" const char *__tsan_default_options();
extern "C" const char *__tsan_default_options()
{
    return "report_thread_leaks=0";
}

namespace rcu_race
{

/*
 * TSan cannot see how liburcu orders readers before callbacks. Annotate it: readers release on this
 * variable at each quiescent state, and callbacks acquire it.
 */
#if defined(__SANITIZE_THREAD__)
inline char grace_period;
inline void report_reads()
{
    __tsan_release(&grace_period);
}
inline void acquire_reads()
{
    __tsan_acquire(&grace_period);
}
#else
inline void report_reads()
{
}
inline void acquire_reads()
{
}
#endif

inline void quiescent_state()
{
    report_reads();
    urcu_qsbr_quiescent_state();
}

inline std::atomic<uint32_t> pending_callbacks{0};

static_assert(sizeof(struct rcu_head) <= sizeof(sl_retire_ticket::host_private), "the head fits");
static_assert(offsetof(sl_retire_ticket, host_private) == 0, "the head is the ticket");

inline void on_grace_period_end(struct rcu_head *head)
{
    acquire_reads();
    sl_retire_done(reinterpret_cast<sl_retire_ticket *>(head));
    pending_callbacks--;
}

/* Host callback that reclaims retired memory after an RCU grace period. */
inline void retire(void *, sl_retire_ticket *ticket)
{
    pending_callbacks++;
    urcu_qsbr_call_rcu(reinterpret_cast<struct rcu_head *>(ticket), on_grace_period_end);
}

/*
 * Registers the writer thread with liburcu and gives it a dedicated call_rcu thread. The destructor
 * waits for all pending grace periods.
 */
class Writer
{
  public:
    Writer() : helper_(urcu_qsbr_create_call_rcu_data(0, -1))
    {
        urcu_qsbr_register_thread();
        urcu_qsbr_set_thread_call_rcu_data(helper_);
    }
    ~Writer()
    {
        while (pending_callbacks.load() != 0)
            quiescent_state();
        urcu_qsbr_set_thread_call_rcu_data(nullptr);
        urcu_qsbr_call_rcu_data_free(helper_);
        urcu_qsbr_unregister_thread();
    }
    Writer(const Writer &) = delete;
    Writer &operator=(const Writer &) = delete;

  private:
    struct call_rcu_data *helper_;
};

/* Registers a reader's thread. */
class Reader
{
  public:
    Reader()
    {
        urcu_qsbr_register_thread();
    }
    ~Reader()
    {
        report_reads();
        urcu_qsbr_unregister_thread();
    }
    Reader(const Reader &) = delete;
    Reader &operator=(const Reader &) = delete;
};

} // namespace rcu_race
