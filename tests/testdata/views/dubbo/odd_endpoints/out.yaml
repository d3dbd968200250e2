calls:
  orders.default.svc.cluster.local:
    - 127.0.0.2:50051
    - 192.0.2.1:50051
  orders:
    - 127.0.0.2:50051
    - 192.0.2.1:50051
  orders.default:
    - 127.0.0.2:50051
    - 192.0.2.1:50051
  orders.default.svc:
    - 127.0.0.2:50051
    - 192.0.2.1:50051
  socket.default.svc.cluster.local: []
  socket: []
  socket.default: []
  socket.default.svc: []
EDS:
  outbound|50051||orders.default.svc.cluster.local:
    clusterName: outbound|50051||orders.default.svc.cluster.local
    endpoints:
      - locality: {}
        lbEndpoints:
          - endpoint:
              address:
                socketAddress:
                  address: 127.0.0.2
                  portValue: 50051
            loadBalancingWeight: 1
          - endpoint:
              address:
                socketAddress:
                  address: 192.0.2.1
                  portValue: 50051
            loadBalancingWeight: 1
        loadBalancingWeight: 2
  outbound|50052||socket.default.svc.cluster.local:
    clusterName: outbound|50052||socket.default.svc.cluster.local
LDS:
  dubbo:
    name: dubbo
    address:
      socketAddress:
        address: 127.0.0.1
        portValue: 0
    filterChains:
      - filters:
          - name: envoy.filters.network.http_connection_manager
            typedConfig:
              '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
              statPrefix: dubbo
              rds:
                configSource:
                  ads: {}
                  resourceApiVersion: V3
                routeConfigName: dubbo
              httpFilters:
                - name: envoy.filters.http.router
                  typedConfig:
                    '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
    bindToPort: false
RDS:
  dubbo:
    name: dubbo
    virtualHosts:
      - name: orders.default.svc.cluster.local
        domains:
          - orders.default.svc.cluster.local
          - orders
          - orders.default
          - orders.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50051||orders.default.svc.cluster.local
      - name: socket.default.svc.cluster.local
        domains:
          - socket.default.svc.cluster.local
          - socket
          - socket.default
          - socket.default.svc
        routes:
          - match:
              prefix: /
            route:
              cluster: outbound|50052||socket.default.svc.cluster.local
lookUps: []
findings:
  - key: default/orders
    rule: view/dubbo-loopback
    message: >-
      Dubbo replaces an address that starts with 127. with its own machine's first other address
      (127.0.0.2:50051); give the endpoint a non-loopback address
  - key: default/orders
    rule: view/repeated-endpoint
    message: 'duplicate endpoints: 192.0.2.1:50051; the first of each is used'
  - key: default/socket
    rule: view/dubbo-unix-endpoint
    message: 'Dubbo accepts only IP addresses: unix:// endpoints are omitted'
