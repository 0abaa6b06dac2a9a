package io.kvorum.archive.provider;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/// Creates the SDK's client on first use, because that can make requests. Thread-safe.
final class S3Clients {
  private final Map<String, String> environment;
  private final Duration socketTimeout;
  private volatile @Nullable S3Client client;
  private volatile boolean isRegionGuessed;

  /// @param environment has the variables that the SDK does not read by itself
  S3Clients(Map<String, String> environment, Duration socketTimeout) {
    this.environment = environment;
    this.socketTimeout = socketTimeout;
  }

  synchronized S3Client get() {
    S3Client current = client;
    if (current == null) {
      Optional<Region> region = findRegion();
      isRegionGuessed = region.isEmpty();
      current = create(region.orElse(Region.US_EAST_1));
      client = current;
    }
    return current;
  }

  /// Has the next request look the region up again if it was not found, which may be the cause. The
  /// old client can still be in use, and holds nothing that would have to be closed.
  void onFailure() {
    if (isRegionGuessed) {
      client = null;
    }
  }

  /// Creates a client that also works with S3-compatible servers other than Amazon's. Those rarely
  /// have a DNS name for each bucket, so a custom endpoint gets path-style URLs by default. They
  /// often lack the newer kinds of checksum too, so those are used only where they are required.
  private S3Client create(Region region) {
    SdkHttpClient http = AwsConnections.newHttpClient(environment, socketTimeout);
    Supplier<S3ClientBuilder> builder =
        () ->
            S3Client.builder()
                .httpClient(http)
                .region(region)
                .crossRegionAccessEnabled(true)
                .overrideConfiguration(it ->
                    it.addExecutionInterceptor(new ResponseSizeLimiter())
                        .addExecutionInterceptor(new ListingValidator()))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(
                    it -> it.chunkedEncodingEnabled(false).expectContinueEnabled(false));
    boolean isPathStyle =
        switch (environment.getOrDefault("AWS_S3_FORCE_PATH_STYLE", "")) {
          case "true" -> true;
          case "false" -> false;
          case "" -> hasCustomEndpoint(builder.get());
          default ->
              throw new IllegalArgumentException("AWS_S3_FORCE_PATH_STYLE must be true or false");
        };
    return builder.get().forcePathStyle(isPathStyle).build();
  }

  private static boolean hasCustomEndpoint(S3ClientBuilder builder) {
    try (S3Client probe = builder.build()) {
      return probe.serviceClientConfiguration().endpointOverride().isPresent();
    }
  }

  private static Optional<Region> findRegion() {
    try {
      return Optional.of(new DefaultAwsRegionProviderChain().getRegion());
    } catch (SdkClientException unused) {
      return Optional.empty();
    }
  }
}
