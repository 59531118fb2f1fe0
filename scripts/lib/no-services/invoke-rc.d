#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Keeps a package from starting its SysV service.
exit 0
