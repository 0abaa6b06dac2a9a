package io.kvorum.archive.provider;

import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.utils.AttributeMap;

/// Gives [AwsConnections] to the clients that the SDK creates by itself, to get credentials from
/// STS or SSO. The SDK instantiates this class by its name, which the program's `AwsProperties`
/// gives it.
public final class AwsHttpService implements SdkHttpService {
  @Override
  public SdkHttpClient.Builder<?> createHttpClientBuilder() {
    return new Builder();
  }

  private static final class Builder implements SdkHttpClient.Builder<Builder> {
    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return AwsConnections.newHttpClient(System.getenv(), S3Store.SOCKET_TIMEOUT);
    }
  }
}
