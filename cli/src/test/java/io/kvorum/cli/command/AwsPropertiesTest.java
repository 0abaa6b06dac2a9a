package io.kvorum.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.archive.provider.AwsHttpService;
import org.junit.jupiter.api.Test;

class AwsPropertiesTest {
  /// The name is a string, which a rename would miss.
  @Test
  void applied_namesTheArchivesHttpService() {
    AwsProperties.apply();

    assertThat(System.getProperty("software.amazon.awssdk.http.service.impl"))
        .isEqualTo(AwsHttpService.class.getName());
  }
}
