package io.kvorum.replica.membership;

import io.kvorum.raft.membership.MemberId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;

/// Derives member and cluster IDs the same way etcd does, so that scripts that predict them keep
/// working.
public final class MemberIds {
  private MemberIds() {}

  /// Returns the ID of an initial member: the first 8 bytes, big-endian, of the SHA-1 of its sorted
  /// peer URLs and the cluster token.
  public static MemberId computeMemberId(Collection<String> peerUrls, String clusterToken) {
    String input = String.join("", peerUrls.stream().sorted().toList()) + clusterToken;
    return new MemberId(sha1Prefix(input.getBytes(StandardCharsets.UTF_8)));
  }

  /// Returns the ID of a member added at runtime, using the Unix time in seconds in place of the
  /// token.
  static MemberId computeAddedMemberId(Collection<String> peerUrls, long unixSeconds) {
    return computeMemberId(peerUrls, Long.toString(unixSeconds));
  }

  /// Returns the cluster ID: the first 8 bytes of the SHA-1 of the initial member IDs, in ascending
  /// order and encoded as 8 big-endian bytes each.
  public static long computeClusterId(Collection<MemberId> initialMembers) {
    List<Long> ids =
        initialMembers.stream().map(MemberId::value).sorted(Long::compareUnsigned).toList();
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * ids.size());
    ids.forEach(bytes::putLong);
    return sha1Prefix(bytes.array());
  }

  /// Returns the URL strings that IDs are derived from: verbatim, sorted and deduplicated.
  public static List<String> sortedUrls(Collection<ListenUrl> urls) {
    return urls.stream().map(ListenUrl::value).sorted().distinct().toList();
  }

  private static long sha1Prefix(byte[] bytes) {
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(bytes)).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-1 is not available", e);
    }
  }
}
