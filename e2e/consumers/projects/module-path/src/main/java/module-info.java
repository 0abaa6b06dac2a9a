module com.example {
  requires com.example.gateway;
  requires io.kvorum.client;
  requires io.kvorum.embedded;
  requires io.netty.common;
  requires micrometer.core;
  requires org.slf4j.simple;
}
