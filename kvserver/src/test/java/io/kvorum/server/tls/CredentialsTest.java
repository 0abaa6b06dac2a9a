package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.tls.TestAuthority.Engine;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialsTest {
  @TempDir Path directory;

  @Test
  void keyOnP256_read_usesBoringSsl() throws Exception {
    assertThat(acceptingWith(Engine.BORING_SSL)).isInstanceOf(ReferenceCountedOpenSslContext.class);
  }

  @Test
  void keyOnP521_read_usesTheJdk() throws Exception {
    assertThat(acceptingWith(Engine.JDK)).isInstanceOf(JdkSslContext.class);
  }

  private SslContext acceptingWith(Engine engine) throws Exception {
    TestAuthority authority = new TestAuthority(directory, engine);
    TlsConfig config = authority.configOf(authority.issue("server"), false);
    return Credentials.of(Credentials.read(config), config, Tls.Side.CLIENT.protocols())
        .accepting();
  }
}
