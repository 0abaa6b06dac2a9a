import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// Changes the binding of RocksDB's `GNU_UNIQUE` symbols to `WEAK` in the Linux libraries in a
/// directory, as if they had been compiled with `-fno-gnu-unique`.
///
/// glibc shares a unique symbol between all libraries in a process, even those that were loaded
/// privately. RocksDB's include JNI method IDs and the block cache's callbacks, so our copy and the
/// application's would call into each other (decision 23). The offsets are those of `Elf64_Ehdr`,
/// `Elf64_Shdr`, and `Elf64_Sym` in `man 5 elf`.
public final class WeakenUniqueSymbols {
  private static final int ELF_MAGIC = 0x464c457f;
  private static final int CLASS_64_LITTLE_ENDIAN = 0x0102;

  private static final int E_IDENT_CLASS = 4;
  private static final int E_SHOFF = 40;
  private static final int E_SHNUM = 60;

  private static final int SECTION_HEADER_BYTES = 64;
  private static final int SH_TYPE = 4;
  private static final int SH_OFFSET = 24;
  private static final int SH_SIZE = 32;
  private static final int SH_LINK = 40;
  private static final int SHT_DYNSYM = 11;

  private static final int SYMBOL_BYTES = 24;
  private static final int ST_INFO = 4;
  private static final int STB_WEAK = 2;
  private static final int STB_GNU_UNIQUE = 10;

  private WeakenUniqueSymbols() {}

  public static void main(String[] args) throws IOException {
    try (DirectoryStream<Path> libraries = Files.newDirectoryStream(Path.of(args[0]), "*.so")) {
      for (Path library : libraries) {
        try (FileChannel file = FileChannel.open(library, READ, WRITE)) {
          ByteBuffer elf = file.map(FileChannel.MapMode.READ_WRITE, 0, file.size());
          weaken(elf.order(ByteOrder.LITTLE_ENDIAN));
        }
      }
    }
  }

  private static void weaken(ByteBuffer elf) throws IOException {
    if (elf.getInt(0) != ELF_MAGIC || elf.getShort(E_IDENT_CLASS) != CLASS_64_LITTLE_ENDIAN) {
      throw new IOException("not a 64-bit little-endian ELF file");
    }
    int table = dynamicSymbolTable(elf);
    int names = longAsInt(elf, sectionHeader(elf, elf.getInt(table + SH_LINK)) + SH_OFFSET);
    int start = longAsInt(elf, table + SH_OFFSET);
    int end = start + longAsInt(elf, table + SH_SIZE);
    for (int symbol = start; symbol < end; symbol += SYMBOL_BYTES) {
      int info = Byte.toUnsignedInt(elf.get(symbol + ST_INFO));
      // The C++ standard library's symbols must stay shared with libstdc++.
      if (info >> 4 == STB_GNU_UNIQUE
          && string(elf, names + elf.getInt(symbol)).contains("rocksdb")) {
        elf.put(symbol + ST_INFO, (byte) (STB_WEAK << 4 | (info & 0xf)));
      }
    }
  }

  private static int dynamicSymbolTable(ByteBuffer elf) throws IOException {
    for (int index = 0; index < elf.getShort(E_SHNUM); index++) {
      if (elf.getInt(sectionHeader(elf, index) + SH_TYPE) == SHT_DYNSYM) {
        return sectionHeader(elf, index);
      }
    }
    throw new IOException("no dynamic symbol table");
  }

  private static int sectionHeader(ByteBuffer elf, int index) {
    return longAsInt(elf, E_SHOFF) + index * SECTION_HEADER_BYTES;
  }

  private static int longAsInt(ByteBuffer elf, int offset) {
    return Math.toIntExact(elf.getLong(offset));
  }

  private static String string(ByteBuffer elf, int offset) {
    StringBuilder text = new StringBuilder();
    for (int i = offset; elf.get(i) != 0; i++) {
      text.append((char) elf.get(i));
    }
    return text.toString();
  }
}
