package io.kvorum.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.MethodDescriptor;
import io.kvorum.server.rpc.RpcTable;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Fails if an API upgrade adds a method that has no gateway path.
class GatewayPathsTest {
  private static Stream<MethodDescriptor> etcdMethods() {
    return JsonMappingTest.methods().filter(method -> !nameOf(method).startsWith("kvorum."));
  }

  private static String nameOf(MethodDescriptor method) {
    return method.getService().getFullName() + "/" + method.getName();
  }

  @Test
  void everyApiMethod_hasGatewayPath() {
    assertThat(etcdMethods().map(GatewayPathsTest::nameOf))
        .hasSize(49)
        .filteredOn(name -> RpcTable.SERVER.row(name).paths().isEmpty())
        .containsExactly("etcdserverpb.KV/RangeStream"); // as in etcd
  }

  @Test
  void allPaths_areUniqueAndRoutedToGateway() {
    List<String> paths =
        etcdMethods()
            .flatMap(method -> RpcTable.SERVER.row(nameOf(method)).paths().stream())
            .collect(Collectors.toList());

    assertThat(paths).doesNotHaveDuplicates().hasSize(51).allMatch(Gateway::handles);
  }
}
