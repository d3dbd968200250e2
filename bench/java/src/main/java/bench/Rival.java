package bench;

import io.envoyproxy.controlplane.cache.v3.SimpleCache;
import io.envoyproxy.controlplane.cache.v3.Snapshot;
import io.envoyproxy.controlplane.server.V3DiscoveryServer;
import io.envoyproxy.envoy.config.endpoint.v3.ClusterLoadAssignment;
import io.envoyproxy.envoy.service.discovery.v3.DiscoveryResponse;
import io.grpc.netty.NettyServerBuilder;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;

/**
 * Serves the endpoints of a recorded DiscoveryResponse by java-control-plane, and changes one for each
 * line of standard input. Arguments: ADDRESS RESPONSE.
 */
public final class Rival {
  public static void main(String[] args) throws Exception {
    var endpoints = new ArrayList<ClusterLoadAssignment>();
    for (var packed : DiscoveryResponse.parseFrom(Files.readAllBytes(Path.of(args[1]))).getResourcesList()) {
      endpoints.add(packed.unpack(ClusterLoadAssignment.class));
    }
    var cache = new SimpleCache<String>(node -> "all");
    cache.setSnapshot("all", revised(endpoints, 0));
    var address = args[0].split(":");
    var server = NettyServerBuilder.forAddress(new InetSocketAddress(address[0], Integer.parseInt(address[1])))
        .addService(new V3DiscoveryServer(cache).getAggregatedDiscoveryServiceImpl()).build().start();
    System.out.println("{\"event\":\"ready\"}");
    var lines = new Scanner(System.in);
    for (int revision = 1; lines.hasNextLine(); revision++) {
      lines.nextLine();
      var next = revised(endpoints, revision);
      long at = System.currentTimeMillis();
      cache.setSnapshot("all", next);
      System.out.println("{\"event\":\"published\",\"at\":" + at + "}");
    }
    server.shutdownNow();
  }

  private static Snapshot revised(List<ClusterLoadAssignment> endpoints, int revision) {
    var first = endpoints.get(0).toBuilder();
    first.getEndpointsBuilder(0).getLbEndpointsBuilder(0).getEndpointBuilder().getAddressBuilder()
        .getSocketAddressBuilder().setAddress("192.0.2." + revision);
    endpoints.set(0, first.build());
    return Snapshot.create(List.of(), endpoints, List.of(), List.of(), List.of(), "v" + revision);
  }
}
