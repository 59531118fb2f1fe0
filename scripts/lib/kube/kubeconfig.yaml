# SPDX-License-Identifier: BSD-3-Clause
apiVersion: v1
kind: Config
current-context: lab
contexts: [{name: lab, context: {cluster: lab, user: lab}}]
clusters: [{name: lab, cluster: {server: "https://192.0.2.1:6443", certificate-authority: api.crt}}]
users: [{name: lab, user: {token: "TOKEN"}}]
