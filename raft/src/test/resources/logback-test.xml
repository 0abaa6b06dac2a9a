<!-- Tests that inspect log events attach their own appender; nothing is printed. -->
<configuration>
  <logger name="io.kvorum.raft.peer" level="INFO"/>
  <root level="OFF"/>
</configuration>
