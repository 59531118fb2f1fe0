# SPDX-License-Identifier: BSD-3-Clause
apiVersion: v2
name: starling
description: A Starling node on each machine, and no traffic to the pods of a dead one
# scripts/release writes the release's number here.
version: 0.0.0-dev
appVersion: 0.0.0-dev
# The first release with a stable ValidatingAdmissionPolicy.
kubeVersion: ">=1.30.0-0"
