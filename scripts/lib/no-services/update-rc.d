#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Registers a package's SysV service as disabled. A service that is already registered keeps its state.
exec /usr/sbin/update-rc.d "${@/%defaults/defaults-disabled}"
