/* SPDX-License-Identifier: BSD-3-Clause */
#pragma once
/* Shared by the emulator's two files. */
#include "bench/rate/emulator.h"

/* Receives one burst: answers the node's requests and records its answers. */
void bench_emulator_receive(struct bench_emulator *e);
