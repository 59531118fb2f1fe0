/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Removes dead members whose Node was deleted. This runs in each Starling pod and uses the control
 * socket, so that no network endpoint has to accept removals. */
#include "ports/programs/kube/http_client.h"

/**
 * Check for dead members periodically, and remove those without a Node. Never returns.
 *
 * @param api
 *   A client of the API server that is allowed to get Nodes.
 * @param socket_path
 *   The control socket of the local daemon, which does not have to be running yet.
 */
[[noreturn]] void sl_kube_prune_run(struct sl_kube_client *api, const char *socket_path);
