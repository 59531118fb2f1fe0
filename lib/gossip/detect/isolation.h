/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/*
 * A node that receives nothing must not blame its peers. Lifeguard by itself would only make it
 * slower to declare all of them dead. Engine thread only.
 */
#include <stdint.h>

__BEGIN_DECLS

struct sl_engine;

/*
 * Return true if nothing has been received since since_ns, which suggests that this node is
 * isolated. The result is false with fewer than two peers, or if
 * sl_isolation_were_peers_reported_down(). Isolation also times out, so that a sole survivor
 * eventually declares its peers dead.
 */
bool sl_engine_is_isolated(const struct sl_engine *e, uint64_t since_ns);
/*
 * Return true if sl_engine_report_peers_down() was called recently and no frame has arrived since.
 */
bool sl_isolation_were_peers_reported_down(const struct sl_engine *e);
/* Record that a frame arrived from another member, which ends any isolation. */
void sl_isolation_record_rx(struct sl_engine *e);
/*
 * Handle the failure of a probe that started at since_ns. Emit the `isolated` event if nothing has
 * been received since then and for at least the minimum suspicion timeout.
 */
void sl_isolation_check(struct sl_engine *e, uint64_t since_ns);

__END_DECLS
