package io.kvorum.simulation.machine;

import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.SplittableRandom;

/// Makes every [java.security.SecureRandom] depend only on the seed. The bytes are a function of
/// the caller's clock, so a library that draws some once per JVM does not change the rest of a run.
@SuppressWarnings("serial")
public final class SeededSecureRandom extends SecureRandomSpi {
  private static final String NAME = "Simulated";

  private long lastNanos;
  private SplittableRandom random = new SplittableRandom(0);

  static void install() {
    if (Security.getProvider(NAME) == null) {
      Provider provider = new Provider(NAME, "1", "Seeded randomness") {};
      provider.put("SecureRandom." + NAME, SeededSecureRandom.class.getName());
      Security.insertProviderAt(provider, 1);
    }
  }

  @Override
  protected void engineNextBytes(byte[] bytes) {
    long nowNanos = Clocks.nanoTime();
    if (nowNanos != lastNanos) {
      lastNanos = nowNanos;
      random = new SplittableRandom(nowNanos);
    }
    random.nextBytes(bytes);
  }

  @Override
  protected byte[] engineGenerateSeed(int length) {
    byte[] seed = new byte[length];
    engineNextBytes(seed);
    return seed;
  }

  @Override
  protected void engineSetSeed(byte[] seed) {}
}
