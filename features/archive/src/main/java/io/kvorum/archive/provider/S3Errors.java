package io.kvorum.archive.provider;

import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/// Converts the SDK's failures to exceptions whose messages name the operation and the cause, and
/// are safe to log.
final class S3Errors {
  private static final String NO_CREDENTIALS = "Unable to load credentials";
  private static final Pattern DENIED_ACTION =
      Pattern.compile("not authorized to perform: (\\w{1,20}:\\w{1,60})");

  /// With SSE-KMS, these need `kms:Decrypt`, although they only write.
  private static final Set<String> MULTIPART_OPERATIONS =
      Set.of("UploadPart", "CompleteMultipartUpload");

  private S3Errors() {}

  /// @param operation its name in the S3 API
  /// @param location the archive's URL
  static IOException translate(String operation, String location, Throwable failure) {
    String what = operation + " on " + location;
    if (failure instanceof Error error) {
      throw error;
    }
    if (failure instanceof AwsServiceException response) {
      return ofResponse(operation, what, response);
    }
    String message = String.valueOf(failure.getMessage());
    if (message.startsWith(NO_CREDENTIALS)) {
      // The reason of each source follows a list of the sources.
      return new IOException(
          "%s has no credentials: %s".formatted(what, message.replaceFirst("^.*? : \\[", "[")));
    }
    boolean isUntrusted = ErrorMessages.of(failure).contains("PKIX path building failed");
    return new IOException(
        what + " failed" + (isUntrusted ? "; name the server's CA in AWS_CA_BUNDLE" : ""), failure);
  }

  /// Keeps only the status, the code, and a missing permission, because a server's message can
  /// quote the request's credentials.
  private static IOException ofResponse(
      String operation, String what, AwsServiceException response) {
    String code = Objects.toString(response.awsErrorDetails().errorCode(), "");
    if (code.equals("NoSuchKey")) {
      return new NoSuchFileException(what);
    }
    if (code.equals("InvalidObjectState")) {
      return new IOException(
          what + " failed: it is in cold storage; thaw it with `aws s3api restore-object`");
    }
    String message = "%s failed with %d %s".formatted(what, response.statusCode(), code).strip();
    Matcher denied = DENIED_ACTION.matcher(String.valueOf(response.getMessage()));
    if (denied.find()) {
      return new IOException(message + "; grant the permission " + denied.group(1));
    }
    return new IOException(
        response.statusCode() == 403 && MULTIPART_OPERATIONS.contains(operation)
            ? message + "; with SSE-KMS, this needs the permission kms:Decrypt"
            : message);
  }
}
