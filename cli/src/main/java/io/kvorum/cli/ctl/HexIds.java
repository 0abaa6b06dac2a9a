package io.kvorum.cli.ctl;

import java.util.function.BiFunction;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Converters for IDs, which are hexadecimal on the command line.
final class HexIds {
  private HexIds() {}

  static final class LeaseIdConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return parse(text, Long::parseLong);
    }
  }

  static final class MemberIdConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return parse(text, Long::parseUnsignedLong);
    }
  }

  private static long parse(String text, BiFunction<String, Integer, Long> parser) {
    try {
      return parser.apply(text, 16);
    } catch (NumberFormatException _) {
      throw new TypeConversionException("'" + text + "' is not a hexadecimal ID");
    }
  }
}
