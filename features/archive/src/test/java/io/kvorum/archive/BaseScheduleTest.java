package io.kvorum.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.archive.BaseSchedule.Changes;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BaseScheduleTest {
  private static Base baseOf(long rawBytes) {
    return new Base(
        1, 0, 1, "host", new LogPosition(1, 1, 0, 1), new Content("", true, "", 1, rawBytes));
  }

  private static boolean isDue(long baseBytes, Duration age, Changes changes) {
    return BaseSchedule.BY_CHANGE.isDue(baseOf(baseBytes), age, changes);
  }

  @ParameterizedTest
  @CsvSource({"100, 0, 1", "30000, 3000, 24", "30000, 15000, 1", "30000, 900000, 1"})
  void storeAndChangesInMebibytes_byDefault_baseIsDueAfterSoManyHours(
      long store, long changed, int hours) {
    Changes changes = new Changes(1, changed << 20);

    assertThat(isDue(store << 20, Duration.ofHours(hours).minusSeconds(1), changes)).isFalse();
    assertThat(isDue(store << 20, Duration.ofHours(hours), changes)).isTrue();
  }

  @Test
  void manyTinySegments_beforeTheyFillAListing_baseIsDue() {
    Changes changes = new Changes(TimelineWriter.MAX_LISTED / 10 * 9, 1);

    assertThat(isDue(1L << 35, Duration.ofHours(12), changes)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "3600, 1", "86400, 24"})
  void chainOfSoManySegments_checkInterval_keepsTheListingRateConstant(int segments, int minutes) {
    assertThat(BaseSchedule.BY_CHANGE.checkInterval(new Changes(segments, 0)))
        .isEqualTo(Duration.ofMinutes(minutes));
  }
}
