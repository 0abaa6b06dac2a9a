package io.kvorum.archive.provider;

import java.util.Objects;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/// Fails a listing that the SDK would take for complete, although it is not.
///
/// An archive has no manifest, so its listing is all that says what it holds. If the newest objects
/// were missing from it, a restore would stop early and report success. If all were, an empty
/// member would bootstrap a new cluster.
final class ListingValidator implements ExecutionInterceptor {
  @Override
  public void afterUnmarshalling(
      Context.AfterUnmarshalling context, ExecutionAttributes attributes) {
    if (!(context.response() instanceof ListObjectsV2Response page)) {
      return;
    }
    // The SDK reads an empty body, or any XML, as a listing without objects.
    if (page.name() == null && page.isTruncated() == null) {
      throw SdkClientException.create("the response is not an S3 listing; check the endpoint");
    }
    // A server that knows only the first version of the call sends its first page like this.
    if (Boolean.TRUE.equals(page.isTruncated())
        && Objects.toString(page.nextContinuationToken(), "").isEmpty()) {
      throw SdkClientException.create(
          "the listing is truncated, but has no continuation token; the server must support ListObjectsV2");
    }
  }
}
