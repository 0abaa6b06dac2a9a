package io.kvorum.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.archive.provider.AwsHttpService;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AwsPropertiesTest {
  private final Properties properties = new Properties();

  /// The name is a string, which a rename would miss.
  @Test
  void applied_namesTheArchivesHttpService() {
    AwsProperties.apply(Map.of(), properties);

    assertThat(properties.getProperty("software.amazon.awssdk.http.service.impl"))
        .isEqualTo(AwsHttpService.class.getName());
  }

  @ParameterizedTest
  @CsvSource({"'', eu-west-1, eu-west-1", "us-east-2, eu-west-1, unset", "'', '', unset"})
  void defaultRegion_appliesUnlessThereIsARegion(
      String region, String defaultRegion, String expected) {
    AwsProperties.apply(
        Map.of("AWS_REGION", region, "AWS_DEFAULT_REGION", defaultRegion), properties);

    assertThat(properties.getProperty("aws.region", "unset")).isEqualTo(expected);
  }
}
