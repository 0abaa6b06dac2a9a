package io.kvorum.embedded.runtime.logging;

import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/// The SLF4J provider of the server's class loader. Only the nested jar registers it as a service.
public final class SystemLoggerProvider implements SLF4JServiceProvider {
  private final IMarkerFactory markerFactory = new BasicMarkerFactory();
  private final MDCAdapter mdcAdapter = new NOPMDCAdapter();

  @Override
  public void initialize() {
    GrpcLogHandler.install();
  }

  @Override
  public ILoggerFactory getLoggerFactory() {
    return name -> new ForwardingLogger(System.getLogger(name));
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return markerFactory;
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return mdcAdapter;
  }

  @Override
  public String getRequestedApiVersion() {
    return "2.0";
  }
}
