package io.kvorum.chain;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.chain.StoreModel.User;
import io.kvorum.chain.StoreModel.Write;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Makes random changes to a store, and the same ones to its model.
record RandomWrites(StoreClient client, StoreModel model, RandomGenerator random) {
  /// The prefix of all keys that are written.
  static final String PREFIX = "/chain/";

  /// Few enough that keys are rewritten often, and that a rollback of all is one transaction.
  private static final int KEYS = 48;

  /// The size from which a value is stored apart from its record (decision 8).
  private static final int LARGE_VALUE_BYTES = 2_048;

  /// Includes the extremes, whose order differs between signed and unsigned numbers.
  private static final List<Long> LEASE_IDS = List.of(1L, 77L, -5L, Long.MAX_VALUE);

  private static final List<String> USERS = List.of("ann", "bob", "zoë");

  /// Makes a few changes of any kind.
  void changeAnything() {
    for (int count = random.nextInt(4, 20); count > 0; count--) {
      if (random.nextInt(8) == 0) {
        compact();
      } else {
        changeData();
      }
    }
  }

  /// Changes keys, a lease, or a user, but does not compact.
  void changeData() {
    switch (random.nextInt(10)) {
      case 0, 1 -> toggleLease();
      case 2 -> changeUser();
      case 3 -> toggleAuth();
      default -> changeKeys();
    }
  }

  /// Creates exactly one revision.
  void changeKeys() {
    long before = model.revision();
    while (model.revision() == before) {
      switch (random.nextInt(8)) {
        case 0 -> deleteRange();
        case 1, 2, 3 -> commit(1);
        case 4, 5, 6 -> commit(random.nextInt(2, 8));
        default -> commit(random.nextInt(8, KEYS));
      }
    }
  }

  private void commit(int keyCount) {
    List<Integer> keys =
        IntStream.range(0, KEYS).boxed().collect(Collectors.toCollection(ArrayList::new));
    Collections.shuffle(keys, random);
    List<Write> writes = keys.stream().limit(keyCount).map(this::write).toList();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Write write : writes) {
      if (write.value().isPresent()) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(write.key())
            .setValue(write.value().get())
            .setLease(write.lease());
      } else {
        txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(write.key());
      }
    }
    applied(writes, client.kv().txn(txn.build()).getHeader().getRevision());
  }

  private Write write(int key) {
    if (random.nextInt(5) == 0) {
      return Write.delete(key(key));
    }
    long lease = pick(LEASE_IDS);
    boolean hasLease = model.leases.containsKey(lease) && random.nextInt(3) == 0;
    return new Write(key(key), Optional.of(value()), hasLease ? lease : 0);
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(PREFIX + (100 + number));
  }

  private ByteString value() {
    int size =
        switch (random.nextInt(16)) {
          case 0 -> 0;
          case 1 -> LARGE_VALUE_BYTES - 1;
          case 2 -> LARGE_VALUE_BYTES;
          case 3 -> random.nextInt(LARGE_VALUE_BYTES, 3 * LARGE_VALUE_BYTES);
          default -> random.nextInt(1, 100);
        };
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void deleteRange() {
    int first = random.nextInt(KEYS);
    ByteString from = key(first);
    ByteString to = key(first + random.nextInt(1, KEYS / 2));
    var request = DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(to).build();
    applied(
        model.keys().subMap(from, to).keySet().stream().map(Write::delete).toList(),
        client.kv().deleteRange(request).getHeader().getRevision());
  }

  private void toggleLease() {
    long id = pick(LEASE_IDS);
    if (model.leases.remove(id) != null) {
      var request = LeaseRevokeRequest.newBuilder().setID(id).build();
      applied(
          model.keysOf(id).stream().map(Write::delete).toList(),
          client.leases().leaseRevoke(request).getHeader().getRevision());
    } else {
      long ttlSeconds = random.nextLong(10_000, 20_000); // outlasts the test
      var _ =
          client
              .leases()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build());
      model.leases.put(id, ttlSeconds);
    }
  }

  private void applied(List<Write> writes, long revision) {
    model.apply(writes);
    assertThat(revision).as("the revision of a write").isEqualTo(model.revision());
  }

  /// Compacts at any revision, but most often at one of the last two.
  private void compact() {
    if (model.compacted < model.revision()) {
      long oldest = model.compacted + 1;
      model.compacted =
          random.nextLong(
              random.nextBoolean() ? oldest : Math.max(oldest, model.revision() - 1),
              model.revision() + 1);
      var _ =
          client
              .kv()
              .compact(
                  CompactionRequest.newBuilder()
                      .setRevision(model.compacted)
                      .setPhysical(random.nextBoolean())
                      .build());
    }
  }

  /// Adds a user with a role of the same name, changes its password, or deletes both.
  private void changeUser() {
    String name = pick(USERS);
    String password = Long.toHexString(random.nextLong());
    if (!model.users.containsKey(name)) {
      addRole(name);
      addUser(name, password);
    } else if (random.nextBoolean()) {
      var request = AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password);
      var _ = client.auth().userChangePassword(request.build());
      model.users.put(name, new User(password, List.of(name)));
    } else {
      var _ = client.auth().userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build());
      var _ = client.auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name).build());
      model.users.remove(name);
      model.roles.remove(name);
    }
  }

  private void addRole(String name) {
    int first = random.nextInt(KEYS);
    Permission permission =
        Permission.newBuilder()
            .setPermTypeValue(random.nextInt(3))
            .setKey(key(first))
            .setRangeEnd(key(first + random.nextInt(1, KEYS)))
            .build();
    var _ = client.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    var grant = AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission);
    var _ = client.auth().roleGrantPermission(grant.build());
    model.roles.put(name, List.of(permission));
  }

  private void addUser(String name, String password) {
    var user = AuthUserAddRequest.newBuilder().setName(name).setPassword(password);
    var _ = client.auth().userAdd(user.build());
    var grant = AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name);
    var _ = client.auth().userGrantRole(grant.build());
    model.users.put(name, new User(password, List.of(name)));
  }

  private void toggleAuth() {
    if (!model.users.containsKey(StoreClient.ROOT)) {
      addUser(StoreClient.ROOT, StoreClient.ROOT_PASSWORD);
    }
    if (model.isAuthEnabled) {
      var _ = client.auth().authDisable(AuthDisableRequest.getDefaultInstance());
    } else {
      var _ = client.auth().authEnable(AuthEnableRequest.getDefaultInstance());
    }
    model.isAuthEnabled = !model.isAuthEnabled;
    client.onAuthChanged(model.isAuthEnabled);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
