package io.kvorum.mvcc.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The current batch's puts and deletes for one column family, in key order. Confined to the
/// `apply` thread.
///
/// Inserts are usually in ascending order, as in a range delete, for which a sorted array is ideal:
/// an append takes two comparisons, versus about fifteen (and as many cache misses) in a tree. But
/// a transaction can write 100,000 keys in any order, and an insert in the middle of one large
/// array would move half of them. The array is therefore divided into pages, and an insert moves
/// only the rows of its page, which is split when it is full.
///
/// ```
/// keys      a  b  c  │  f  g  │  p  x  y
/// firstRow  0        │  3     │  5
/// ```
///
/// An insert changes the row numbers of all later pages. They are updated when they are next used.
final class PendingRows {
  /// Larger pages make an insert move more rows, and smaller ones leave more pages to renumber.
  private static final int PAGE_ROWS = 128;

  private final List<Page> pages = new ArrayList<>(); // none is empty
  private int numberedPages; // how many pages, from the first, have a valid `firstRow`
  private int lastUsedPage; // makes iterating by row number take constant time per row
  private int size;

  private static final class Page {
    final List<byte[]> keys = new ArrayList<>();
    final List<byte[]> values = new ArrayList<>();
    int firstRow;

    /// Returns the index of `key`, or else the complement of the index at which it belongs.
    int search(byte[] key) {
      return Arrays.compareUnsigned(keys.getLast(), key) < 0
          ? ~keys.size()
          : Collections.binarySearch(keys, key, Arrays::compareUnsigned);
    }

    /// Removes the rows from `index` on, and returns them as a new page.
    Page splitAt(int index) {
      Page tail = new Page();
      tail.keys.addAll(keys.subList(index, keys.size()));
      tail.values.addAll(values.subList(index, keys.size()));
      remove(index, keys.size());
      return tail;
    }

    void remove(int from, int end) {
      keys.subList(from, end).clear();
      values.subList(from, end).clear();
    }
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  /// Returns the key of a row. Rows are indexed from 0 in key order.
  byte[] key(int row) {
    Page page = pages.get(pageOfRow(row));
    return page.keys.get(row - page.firstRow);
  }

  byte[] value(int row) {
    Page page = pages.get(pageOfRow(row));
    return page.values.get(row - page.firstRow);
  }

  /// Returns the first row at or after `key`, or [#size()] if there is none.
  int ceiling(byte[] key) {
    if (isEmpty()) {
      return 0;
    }
    renumber();
    Page page = pages.get(pageOfKey(key));
    int index = page.search(key);
    return page.firstRow + (index < 0 ? ~index : index);
  }

  byte @Nullable [] get(byte[] key) {
    if (isEmpty()) {
      return null;
    }
    Page page = pages.get(pageOfKey(key));
    int index = page.search(key);
    return index < 0 ? null : page.values.get(index);
  }

  /// Inserts or replaces a row. Returns whether the key was already present.
  boolean put(byte[] key, byte[] value) {
    if (isEmpty()) {
      pages.add(new Page());
      insert(0, 0, key, value);
      return false;
    }
    int pageIndex = pageOfKey(key);
    int index = pages.get(pageIndex).search(key);
    if (index < 0) {
      insert(pageIndex, ~index, key, value);
    } else {
      pages.get(pageIndex).values.set(index, value);
    }
    return index >= 0;
  }

  private void insert(int pageIndex, int index, byte[] key, byte[] value) {
    Page page = pages.get(pageIndex);
    page.keys.add(index, key);
    page.values.add(index, value);
    if (page.keys.size() == PAGE_ROWS) {
      pages.add(pageIndex + 1, page.splitAt(PAGE_ROWS / 2));
    }
    numberedPages = Math.min(numberedPages, pageIndex + 1);
    size++;
  }

  /// Removes the rows `[from, end)`.
  void removeRange(int from, int end) {
    if (from == end) {
      return;
    }
    int firstPage = pageOfRow(from);
    List<Page> affected = pages.subList(firstPage, pageOfRow(end - 1) + 1);
    for (Page page : affected) {
      page.remove(
          Math.max(0, from - page.firstRow), Math.min(page.keys.size(), end - page.firstRow));
    }
    affected.removeIf(page -> page.keys.isEmpty());
    numberedPages = firstPage;
    size -= end - from;
  }

  void clear() {
    pages.clear();
    numberedPages = 0;
    size = 0;
  }

  /// Returns the last page that starts at or before `key`, or the first page if none does.
  private int pageOfKey(byte[] key) {
    return lastPageThat(page -> Arrays.compareUnsigned(page.keys.getFirst(), key) <= 0);
  }

  private int pageOfRow(int row) {
    Objects.checkIndex(row, size);
    renumber();
    if (lastUsedPage >= pages.size() || !contains(pages.get(lastUsedPage), row)) {
      lastUsedPage = lastPageThat(page -> page.firstRow <= row);
    }
    return lastUsedPage;
  }

  private static boolean contains(Page page, int row) {
    return page.firstRow <= row && row < page.firstRow + page.keys.size();
  }

  /// Bisects the pages, after trying the last one.
  ///
  /// @param startsInTime true for all pages up to some point, and false for the rest
  private int lastPageThat(Predicate<Page> startsInTime) {
    int low = 0;
    int high = pages.size() - 1;
    for (int middle = high; low < high; middle = (low + high + 1) >>> 1) {
      if (startsInTime.test(pages.get(middle))) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  private void renumber() {
    for (; numberedPages < pages.size(); numberedPages++) {
      Page previous = numberedPages == 0 ? null : pages.get(numberedPages - 1);
      pages.get(numberedPages).firstRow =
          previous == null ? 0 : previous.firstRow + previous.keys.size();
    }
  }
}
