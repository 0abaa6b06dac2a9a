package io.kvorum.admin;

import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.kvorum.admin.clients.LoadRecorder;
import io.kvorum.admin.console.ConsoleEndpoint;
import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.feature.ServerExtension;
import io.kvorum.server.http.StaticSite;
import io.kvorum.server.rpc.RpcTable;
import java.util.List;
import java.util.concurrent.Executor;

/// Adds the admin API and the web console.
public final class AdminFeature implements Feature {
  private static final Setting<Boolean> CONSOLE =
      Settings.forFeature(
          "console",
          BOOL,
          "true",
          NOT_COMPARED,
          "Serve the web console at `/ui/`. Requires the JSON gateway.");

  @Override
  public List<Setting<?>> settings() {
    return List.of(CONSOLE);
  }

  @Override
  public List<RpcTable.Service> rpcs() {
    return List.of(AdminRpcs.rows());
  }

  @Override
  public ServerExtension configure(SettingValues settings) {
    return new Server(new LoadRecorder(System::nanoTime), hasConsole(settings));
  }

  /// Returns whether a member with these settings serves the web console.
  public static boolean hasConsole(SettingValues settings) {
    return settings.get(CONSOLE) && settings.get(GeneralSettings.ENABLE_GRPC_GATEWAY);
  }

  private record Server(LoadRecorder load, boolean hasConsole) implements ServerExtension {
    @Override
    public List<ServerStreamTracer.Factory> tracers() {
      return List.of(load);
    }

    @Override
    public List<StaticSite> sites(Executor executor) {
      return hasConsole ? List.of(new ConsoleEndpoint(executor)) : List.of();
    }

    @Override
    public MemberExtension attach(MemberContext member) {
      var service = new AdminService(member, load);
      member
          .meters()
          .gauge(
              "kvorum_undo_window_bytes",
              "Size of the compacted history that is kept for undo, which the quota does not"
                  + " count.",
              () -> member.storage().store().undoWindow().bytes());
      return new MemberExtension() {
        @Override
        public List<BindableService> services() {
          return List.of(service);
        }

        @Override
        public List<ServerInterceptor> interceptors() {
          return List.of(load);
        }

        @Override
        public void start() {
          if (hasConsole) {
            ConsoleEndpoint.logUrl(member.config());
          }
        }
      };
    }
  }
}
