apiVersion: v2
name: pinnace-receiver
description: Replicated Pinnace receivers that write the Istio objects of edge sites to this cluster
type: application
version: 0.11.0
appVersion: "0.11.0"
kubeVersion: ">=1.27.0-0"
