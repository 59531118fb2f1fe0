# SPDX-License-Identifier: BSD-3-Clause
apiVersion: v2
name: starling
description: Runs Starling on every Node and removes the pods of failed Nodes from Services
# scripts/release replaces these placeholders with the release version.
version: 0.0.0-dev
appVersion: 0.0.0-dev
# The first release with a stable ValidatingAdmissionPolicy.
kubeVersion: ">=1.30.0-0"
