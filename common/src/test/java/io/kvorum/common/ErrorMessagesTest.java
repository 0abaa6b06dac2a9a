package io.kvorum.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.BindException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ErrorMessagesTest {
  @Test
  void messageIsOnlyAName_formatted_describesError() {
    assertThat(ErrorMessages.of(new NoSuchFileException("/x"))).isEqualTo("no such file: /x");
    assertThat(ErrorMessages.of(new UnknownHostException("n1"))).isEqualTo("unknown host: n1");
    assertThat(ErrorMessages.of(new FileSystemException("/x", null, "Read-only file system")))
        .isEqualTo("/x: Read-only file system");
  }

  @Test
  void openSslError_formatted_hasOnlyTheReason() {
    String message = "error:1000007e:SSL routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED";

    assertThat(ErrorMessages.of(new IOException(message))).isEqualTo("certificate verify failed");
  }

  @Test
  void causeChain_formatted_hasEachMessageOnce() {
    Exception bind = new IOException("cannot listen", new BindException("Address in use"));
    Exception wrapped = new CompletionException(new IOException("cannot listen", bind));

    assertThat(ErrorMessages.of(wrapped)).isEqualTo("cannot listen: Address in use");
  }
}
