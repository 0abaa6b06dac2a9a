module com.example.gateway {
  requires java.net.http;

  exports com.example.gateway;
}
