package io.kvorum.client.grpc;

import io.kvorum.client.Codec;
import java.net.InetSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Converts between a registered value and an unresolved address.
final class AddressCodec implements Codec<InetSocketAddress> {
  private static final Pattern HOST_PORT = Pattern.compile("(\\[[^\\]]+]|[\\w.-]+):(\\d{1,5})");

  /// The start of `{"Op":0,"Addr":"host:port","Metadata":...}`. Go writes the fields in this order,
  /// and an address needs no escapes, so this takes no JSON parser.
  private static final Pattern GO_ENDPOINT =
      Pattern.compile("\\{\\s*(?:\"Op\"\\s*:\\s*0\\s*,\\s*)?\"Addr\"\\s*:\\s*\"([^\"]*)\"");

  @Override
  public byte[] encode(InetSocketAddress address) throws Exception {
    return Codec.string().encode(address.getHostString() + ":" + address.getPort());
  }

  @Override
  public InetSocketAddress decode(byte[] bytes) throws Exception {
    String value = Codec.string().decode(bytes).strip();
    Matcher json = GO_ENDPOINT.matcher(value);
    Matcher address = HOST_PORT.matcher(json.lookingAt() ? json.group(1) : value);
    if (!address.matches()) {
      throw new IllegalArgumentException("expected host:port");
    }
    return InetSocketAddress.createUnresolved(address.group(1), Integer.parseInt(address.group(2)));
  }
}
