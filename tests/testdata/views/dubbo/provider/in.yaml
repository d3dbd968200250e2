# A typical tri provider. Its application name is the service name or an alias.
services:
  - name: hello-provider
    ports: [50051/GRPC]
    endpoints: [192.0.2.1, 192.0.2.2]
    addresses: [240.0.0.1]
    aliases: [hello-provider-old]
