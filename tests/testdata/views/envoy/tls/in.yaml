# TLS is passed through by SNI. Hosts take precedence over aliases.
services:
  - name: one
    hosts: [one.example.com, "*.one.example.com"]
    resolution: STATIC
    ports: [443/TLS, 8443/HTTPS]
    endpoints: [192.0.2.1]
    aliases: [two.example.com, One-Alias]
  - name: two
    hosts: [two.example.com]
    ports: [443/HTTPS]
    endpoints: [192.0.2.2]
