/* SPDX-License-Identifier: BSD-3-Clause */
/* meson precompiles a header only for a target, and a target needs a source file. */
