package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Makes every change to the API of a published library show up in a review.
class PublicApiTest {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));

  @Test
  void publishedLibraries_publicDeclarations_matchTheCommittedList() throws IOException {
    assertThat(ROOT.resolve(PublicApi.FILE))
        .as("if the change is intended, run: %s", PublicApi.COMMAND)
        .hasContent(PublicApi.list(ROOT));
  }
}
