package io.kvorum.replica.kv;

import static io.kvorum.replica.kv.TxnRequests.bytes;
import static io.kvorum.replica.kv.TxnRequests.copies;
import static io.kvorum.replica.kv.TxnRequests.nest;
import static io.kvorum.replica.kv.TxnRequests.nested;
import static io.kvorum.replica.kv.TxnRequests.put;
import static io.kvorum.replica.kv.TxnRequests.range;
import static io.kvorum.replica.kv.TxnRequests.txn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.kv.RequestValidator.ValidationError;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests request validation (spec/api.md §3.1, §3.2, §4.1 step 6). Case numbers refer to
/// spec/api.md §8.
class RequestValidatorTest {
  private static final int MAX_TXN_OPERATIONS = 128;
  private static final RequestOp NO_OPERATION = RequestOp.getDefaultInstance();
  private static final Compare COMPARE = Compare.newBuilder().setKey(bytes("c")).build();

  private final RequestValidator validator = new RequestValidator(MAX_TXN_OPERATIONS);

  static Stream<Arguments> ranges() {
    return Stream.of(
        arguments("empty key", RangeRequest.newBuilder(), ValidationError.EMPTY_KEY),
        arguments(
            "empty key and bad sort: key first",
            RangeRequest.newBuilder().setSortOrderValue(200),
            ValidationError.EMPTY_KEY),
        arguments(
            "72: sort_order 200",
            rangeWithKey().setSortOrderValue(200),
            ValidationError.INVALID_SORT_OPTION),
        arguments(
            "72: sort_target 100",
            rangeWithKey().setSortTargetValue(100),
            ValidationError.INVALID_SORT_OPTION),
        arguments(
            "sort order -1",
            rangeWithKey().setSortOrderValue(-1),
            ValidationError.INVALID_SORT_OPTION));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("ranges")
  void invalidRange_validated_reportsError(
      String name, RangeRequest.Builder range, ValidationError validationError) {
    assertThat(validator.check(range.build())).contains(validationError);
    assertThat(validator.checkStream(range.build())).contains(validationError);
    assertThat(validator.check(txn(RequestOp.newBuilder().setRequestRange(range).build())))
        .contains(validationError);
  }

  @Test
  void rangeOfEverySortOption_checked_passes() {
    for (SortOrder order : List.of(SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND)) {
      for (SortTarget target : List.of(SortTarget.KEY, SortTarget.VERSION, SortTarget.VALUE)) {
        RangeRequest request = rangeWithKey().setSortOrder(order).setSortTarget(target).build();

        assertThat(validator.check(request)).isEmpty();
      }
    }
  }

  static Stream<Arguments> streams() {
    return Stream.of(
        arguments(rangeWithKey(), Optional.empty()),
        arguments(rangeWithKey().setSortOrder(SortOrder.ASCEND), Optional.empty()),
        arguments(rangeWithKey().setSortTarget(SortTarget.MOD), Optional.empty()),
        arguments(
            rangeWithKey().setSortOrder(SortOrder.ASCEND).setSortTarget(SortTarget.MOD),
            Optional.of(ValidationError.STREAM_SORT_UNSUPPORTED)),
        arguments(
            rangeWithKey().setSortOrder(SortOrder.DESCEND),
            Optional.of(ValidationError.STREAM_SORT_UNSUPPORTED)),
        arguments(
            rangeWithKey().setMinModRevision(-1),
            Optional.of(ValidationError.STREAM_FILTER_UNSUPPORTED)),
        arguments(
            rangeWithKey().setMaxModRevision(4),
            Optional.of(ValidationError.STREAM_FILTER_UNSUPPORTED)),
        arguments(
            rangeWithKey().setMinCreateRevision(5),
            Optional.of(ValidationError.STREAM_FILTER_UNSUPPORTED)),
        arguments(
            rangeWithKey().setMaxCreateRevision(6),
            Optional.of(ValidationError.STREAM_FILTER_UNSUPPORTED)));
  }

  @ParameterizedTest
  @MethodSource("streams")
  void rangeStream_validated_allowsOnlyKeyOrderWithoutFilters(
      RangeRequest.Builder range, Optional<ValidationError> expected) {
    assertThat(validator.checkStream(range.build())).isEqualTo(expected);
  }

  static Stream<Arguments> puts() {
    PutRequest.Builder rangeWithKey = PutRequest.newBuilder().setKey(bytes("k"));
    return Stream.of(
        arguments(PutRequest.newBuilder(), Optional.of(ValidationError.EMPTY_KEY)),
        arguments(
            PutRequest.newBuilder().setValue(bytes("v")).setIgnoreValue(true),
            Optional.of(ValidationError.EMPTY_KEY)),
        arguments(
            rangeWithKey.clone().setIgnoreValue(true).setValue(bytes("v")),
            Optional.of(ValidationError.VALUE_PROVIDED)),
        arguments(
            rangeWithKey.clone().setIgnoreLease(true).setLease(7),
            Optional.of(ValidationError.LEASE_PROVIDED)),
        arguments(
            rangeWithKey
                .clone()
                .setIgnoreValue(true)
                .setValue(bytes("v"))
                .setIgnoreLease(true)
                .setLease(7),
            Optional.of(ValidationError.VALUE_PROVIDED)),
        arguments(rangeWithKey.clone().setIgnoreValue(true).setLease(7), Optional.empty()),
        arguments(rangeWithKey.clone().setIgnoreLease(true).setValue(bytes("v")), Optional.empty()),
        arguments(rangeWithKey.clone(), Optional.empty()));
  }

  @ParameterizedTest
  @MethodSource("puts")
  void put_validated_reportsFirstError(PutRequest.Builder put, Optional<ValidationError> expected) {
    assertThat(validator.check(put.build())).isEqualTo(expected);
    assertThat(validator.check(txn(RequestOp.newBuilder().setRequestPut(put).build())))
        .isEqualTo(expected);
  }

  @Test
  void deleteWithoutKey_checked_isRejected() {
    DeleteRangeRequest request = DeleteRangeRequest.newBuilder().setRangeEnd(bytes("z")).build();

    assertThat(validator.check(request)).contains(ValidationError.EMPTY_KEY);
    assertThat(validator.check(txn(RequestOp.newBuilder().setRequestDeleteRange(request).build())))
        .contains(ValidationError.EMPTY_KEY);
  }

  static Stream<Arguments> transactions() {
    return Stream.of(
        arguments("empty", TxnRequest.getDefaultInstance(), Optional.empty()),
        arguments(
            "10: 129 guards",
            TxnRequest.newBuilder().addAllCompare(compares(129)).build(),
            Optional.of(ValidationError.TOO_MANY_OPERATIONS)),
        arguments(
            "10: 129 success operations",
            txn(copies(129, range("r")), List.of()),
            Optional.of(ValidationError.TOO_MANY_OPERATIONS)),
        arguments(
            "10: 129 failure operations",
            txn(List.of(), copies(129, range("r"))),
            Optional.of(ValidationError.TOO_MANY_OPERATIONS)),
        arguments(
            "128 of each",
            TxnRequest.newBuilder()
                .addAllCompare(compares(128))
                .addAllSuccess(copies(128, range("r")))
                .addAllFailure(copies(128, range("r")))
                .build(),
            Optional.empty()),
        arguments(
            "too many comes before empty keys",
            txn(copies(129, put("")), List.of()),
            Optional.of(ValidationError.TOO_MANY_OPERATIONS)),
        arguments(
            "guard keys come before operations",
            TxnRequest.newBuilder()
                .addCompare(Compare.getDefaultInstance())
                .addSuccess(NO_OPERATION)
                .build(),
            Optional.of(ValidationError.EMPTY_KEY)),
        arguments(
            "70: operation without a member",
            txn(NO_OPERATION, put("")),
            Optional.of(ValidationError.NO_OPERATION)),
        arguments(
            "operations come before the duplicate rule, failure branch too",
            txn(List.of(put("a"), put("a")), List.of(put(""))),
            Optional.of(ValidationError.EMPTY_KEY)),
        arguments(
            "11: put twice",
            txn(List.of(), List.of(put("a"), put("a"))),
            Optional.of(ValidationError.DUPLICATE_KEY)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("transactions")
  void transaction_validated_reportsFirstError(
      String name, TxnRequest transaction, Optional<ValidationError> expected) {
    assertThat(validator.check(transaction)).isEqualTo(expected);
  }

  @Test
  void oneOperationPerLevel_passesUpToDepth127() {
    assertThat(validator.check(nest(127, put("deep")))).isEmpty();
    assertThat(validator.check(nest(128, put("deep"))))
        .contains(ValidationError.TOO_MANY_OPERATIONS);
  }

  @Test
  void nestedTransaction_getsBudgetRemainingAfterParentsLongestList() {
    TxnRequest fits = txn(nested(txn(copies(125, range("r")), List.of())), range("a"), range("b"));
    TxnRequest doesNot =
        txn(nested(txn(copies(126, range("r")), List.of())), range("a"), range("b"));

    assertThat(validator.check(fits)).isEmpty();
    assertThat(validator.check(doesNot)).contains(ValidationError.TOO_MANY_OPERATIONS);
  }

  @Test
  void nestedEmptyTransaction_budgetExhausted_passes() {
    assertThat(validator.check(nest(127, nested()))).isEmpty();
  }

  @Test
  void largerOperationBudget_nestingDepthIsStillBounded() {
    RequestValidator generous = new RequestValidator(100_000);

    assertThat(generous.check(nest(128, put("deep")))).isEmpty();
    assertThat(generous.check(nest(129, put("deep"))))
        .contains(ValidationError.TOO_MANY_OPERATIONS);
    assertThat(generous.check(txn(copies(100_000, range("r")), List.of()))).isEmpty();
  }

  private static RangeRequest.Builder rangeWithKey() {
    return RangeRequest.newBuilder().setKey(bytes("k"));
  }

  private static List<Compare> compares(int count) {
    return Collections.nCopies(count, COMPARE);
  }
}
