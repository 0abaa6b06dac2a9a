package io.kvorum.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FileDescriptor;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.replica.auth.RequiredAccess;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Every served method needs an auth policy. A method added by a new API version fails this test
/// until it has one.
class MethodAuthPolicyTest {
  private static final List<FileDescriptor> SERVED =
      List.of(
          RangeRequest.getDescriptor().getFile(),
          LockRequest.getDescriptor().getFile(),
          CampaignRequest.getDescriptor().getFile(),
          HealthCheckRequest.getDescriptor().getFile(),
          ServerReflectionRequest.getDescriptor().getFile(),
          io.grpc.reflection.v1alpha.ServerReflectionRequest.getDescriptor().getFile());

  @Test
  void allServedMethods_havePolicy() {
    List<String> methods = SERVED.stream().flatMap(MethodAuthPolicyTest::methodsOf).toList();

    assertThat(methods).hasSizeGreaterThan(52);
    assertThat(methods)
        .noneMatch(method -> MethodAuthPolicy.of(method) == MethodAuthPolicy.UNDEFINED);
  }

  private static Stream<String> methodsOf(FileDescriptor file) {
    return file.getServices().stream()
        .flatMap(service -> service.getMethods().stream())
        .map(method -> method.getService().getFullName() + "/" + method.getName());
  }

  /// A client must learn the outcome of a write even if it has since lost permission.
  @Test
  void responses_areAuthorizedUnlessStateWasChanged() {
    assertThat(MethodAuthPolicy.of("etcdserverpb.Maintenance/HashKV").responseAccess())
        .isEqualTo(RequiredAccess.ROOT);
    assertThat(MethodAuthPolicy.of("etcdserverpb.Cluster/MemberList").responseAccess())
        .isEqualTo(RequiredAccess.ANY_USER);
    assertThat(MethodAuthPolicy.of("etcdserverpb.Cluster/MemberRemove").responseAccess())
        .isEqualTo(RequiredAccess.NONE);
  }

  @Test
  void unknownMethod_isDeniedToAll() {
    assertThat(MethodAuthPolicy.of("etcdserverpb.KV/Anything"))
        .isEqualTo(MethodAuthPolicy.UNDEFINED);
    assertThat(MethodAuthPolicy.UNDEFINED.requestAccess()).isEqualTo(RequiredAccess.MEMBERS_ONLY);
  }
}
