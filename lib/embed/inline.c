/* SPDX-License-Identifier: BSD-3-Clause */
/* The exported copies of the functions that the installed headers define. */
#define SL_INLINE
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

#include "lib/starling/members.h"
#include "lib/starling/owner.h"
#include "lib/starling/socket.h"
