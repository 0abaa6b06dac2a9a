package io.kvorum.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.kvorum.chain.StoreModel.User;
import io.kvorum.chain.StoreModel.Write;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Reads everything that clients can see of a store.
record ModelComparison(StoreClient client) {

  /// Asserts that the store equals the model.
  void assertEqualTo(StoreModel model) throws StatusException, InterruptedException {
    assertThat(revision()).as("the revision").isEqualTo(model.revision());
    for (long revision = model.compacted; revision <= model.revision(); revision++) {
      RangeResponse keys = client.readAll(revision);
      assertThat(keys.getKvsList())
          .as("the keys at revision %d", revision)
          .isEqualTo(List.copyOf(model.keysAt(revision).values()));
      assertThat(keys.getCount()).isEqualTo(keys.getKvsCount());
    }
    if (model.compacted > 1) {
      assertThatThrownBy(() -> client.readAll(model.compacted - 1))
          .hasMessageContaining("required revision has been compacted");
    }
    assertThat(client.replay(model.compacted))
        .as("the events from revision %d", model.compacted)
        .isEqualTo(model.keptEvents());
    assertThat(leases()).as("the leases").isEqualTo(model.leases);
    for (long id : model.leases.keySet()) {
      assertThat(lease(id).getKeysList())
          .as("the keys of lease %d", id)
          .containsExactlyInAnyOrderElementsOf(model.keysOf(id));
    }
    assertSameAuth(model);
  }

  private void assertSameAuth(StoreModel model) {
    assertThat(isAuthEnabled()).as("whether auth is enabled").isEqualTo(model.isAuthEnabled);
    assertThat(roles()).as("the roles").isEqualTo(model.roles);
    assertThat(userNames()).containsExactlyInAnyOrderElementsOf(model.users.keySet());
    model.users.forEach((name, user) -> {
      assertThat(rolesOf(name)).as("the roles of %s", name).isEqualTo(user.roles());
      if (model.isAuthEnabled) {
        assertThat(client.authenticate(name, user.password())).isNotEmpty();
      }
    });
  }

  /// Returns a model of the store as it is. All of its users must have root's password.
  StoreModel toModel() throws StatusException, InterruptedException {
    long compacted = revision();
    while (compacted > 1 && isReadable(compacted - 1)) {
      compacted--;
    }
    Map<Long, List<Event>> events =
        client.replay(compacted).stream()
            .collect(
                Collectors.groupingBy(
                    event -> event.getKv().getModRevision(), TreeMap::new, Collectors.toList()));
    StoreModel model =
        new StoreModel(
            compacted,
            client.readAll(compacted).getKvsList(),
            events.getOrDefault(compacted, List.of()));
    events.remove(compacted);
    events.values().forEach(each -> model.apply(each.stream().map(this::toWrite).toList()));
    model.forgetUndoWindow();
    model.leases.putAll(leases());
    model.roles.putAll(roles());
    for (String name : userNames()) {
      model.users.put(name, new User(StoreClient.ROOT_PASSWORD, rolesOf(name)));
    }
    model.isAuthEnabled = isAuthEnabled();
    return model;
  }

  private Write toWrite(Event event) {
    ByteString key = event.getKv().getKey();
    return event.getType() == Event.EventType.DELETE
        ? Write.delete(key)
        : new Write(key, Optional.of(event.getKv().getValue()), event.getKv().getLease());
  }

  private boolean isReadable(long revision) {
    try {
      var _ = client.readAll(revision);
      return true;
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining("required revision has been compacted");
      return false;
    }
  }

  private long revision() {
    return client.readAll(0).getHeader().getRevision();
  }

  private Map<Long, Long> leases() {
    return client
        .leases()
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toMap(id -> id, id -> lease(id).getGrantedTTL()));
  }

  private LeaseTimeToLiveResponse lease(long id) {
    return client
        .leases()
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private boolean isAuthEnabled() {
    return client.auth().authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled();
  }

  private List<String> userNames() {
    return client.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList();
  }

  private List<String> rolesOf(String user) {
    return List.copyOf(
        client
            .auth()
            .userGet(AuthUserGetRequest.newBuilder().setName(user).build())
            .getRolesList());
  }

  private Map<String, List<Permission>> roles() {
    return client.auth().roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList().stream()
        .collect(Collectors.toMap(role -> role, this::permissions));
  }

  private List<Permission> permissions(String role) {
    return client
        .auth()
        .roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build())
        .getPermList();
  }
}
