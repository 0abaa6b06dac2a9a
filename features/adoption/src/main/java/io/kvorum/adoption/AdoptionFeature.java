package io.kvorum.adoption;

import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.feature.ServerExtension;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.transport.peer.PeerEndpoint;

/// Lets a server start on the data directory of a stopped etcd member.
public final class AdoptionFeature implements Feature {
  @Override
  public ServerExtension configure(SettingValues settings) {
    return new ServerExtension() {
      @Override
      public void prepareDirectory(
          MemberConfig config, PeerEndpoint peers, Lifecycle lifecycle, LogOptions logOptions)
          throws DataDirectoryException {
        Adoption.run(config, peers, lifecycle, logOptions);
      }

      @Override
      public MemberExtension attach(MemberContext member) {
        return new MemberExtension() {};
      }
    };
  }
}
