package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Numbers;
import io.kvorum.client.Put;
import io.kvorum.proto.etcd.PutRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/// `put`: sets a key. The value is an argument, or else is read from the standard input.
final class PutCommand {
  static final List<Flag> FLAGS =
      List.of(
          Flag.text("lease", "0", "attach the key to this lease (hexadecimal id)"),
          Flag.toggle("prev-kv", "show the previous pair"),
          Flag.toggle("ignore-value", "keep the value of the key"),
          Flag.toggle("ignore-lease", "keep the lease of the key"));

  private static final String USAGE =
      "put command needs 1 argument and input from stdin or 2 arguments";

  private PutCommand() {}

  static Command command() {
    return new Command(
        "put",
        "<key> [value]",
        "Sets a key. Without [value], reads the value from the input.",
        FLAGS,
        PutCommand::run);
  }

  private static void run(Invocation call) throws IOException {
    Put put = request(call.given(), call.streams().input());
    var response = Invocation.await(call.client().kv().put(put));
    call.form().put(response);
  }

  static Put request(Given given, InputStream input) throws IOException {
    List<String> words = given.words();
    if (words.isEmpty()) {
      throw Failure.badArguments(USAGE);
    }
    boolean keepsValue = given.isOn("ignore-value");
    if (keepsValue && words.size() > 1) {
      throw Failure.badArguments("put command needs only 1 argument when 'ignore-value' is set");
    }
    ByteString value = keepsValue ? ByteString.EMPTY : value(words, input);
    return new Put(
        PutRequest.newBuilder()
            .setKey(RawWords.bytes(words.get(0)))
            .setValue(value)
            .setLease(lease(given.text("lease")))
            .setPrevKv(given.isOn("prev-kv"))
            .setIgnoreValue(keepsValue)
            .setIgnoreLease(given.isOn("ignore-lease"))
            .build());
  }

  private static ByteString value(List<String> words, InputStream input) throws IOException {
    if (words.size() > 1) {
      return RawWords.bytes(words.get(1));
    }
    ByteString value = ByteString.readFrom(input);
    if (value.isEmpty()) {
      throw Failure.badArguments(USAGE);
    }
    return value;
  }

  private static long lease(String id) {
    try {
      return Numbers.signed(id, 16);
    } catch (BadText e) {
      throw Failure.badArguments("bad lease ID (" + e.getMessage() + "), expecting ID in Hex");
    }
  }
}
