package io.kvorum.simulation.migration;

import io.kvorum.simulation.migration.Platform.Machine;
import io.kvorum.simulation.migration.Platform.Program;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;

/// One migration, during which actions follow each other at random, and nest: any of them can come
/// in the middle of an outage, a partition, or a cutover. Clients use all servers throughout.
public final class MigrationRun {
  private static final int ACTIONS = 10;
  private static final long STARTUP_MILLIS = 120_000;

  /// What a member logs at the steps of a switch in place.
  private static final List<String> SWITCH_STEPS =
      List.of(
          "converting etcd's data",
          "only after 'kvorum snapshot revert'",
          "adopted etcd's data directory");

  private final Platform platform;
  private final Method method;
  private final Ledger ledger;
  private final List<Procedures> operators = new ArrayList<>(); // the source's comes first
  private final List<Action> actions = new ArrayList<>();
  private int remainingActions = ACTIONS;
  private volatile boolean isOver;

  /// The way of switching from etcd.
  public enum Method {
    PROMOTION,
    IN_PLACE
  }

  private enum Action {
    OUTAGE,
    ROLL_BACK_TWO_STARTS,
    PARTITION,
    PAUSE,
    SAVE,
    WIPE,
    ROLL_BACK,
    RESTORE,
    COMPACT,
    CHANGE_AUTH,
    FOLLOW_ADVICE,
    PROMOTE,
    ABORT,
    FORCE,
    KILL_COMMANDS,
    DISARM,
    ADD_STANDBY,
    SWITCH,
    SWITCH_ONE,
    START_ETCD,
    REVERT,
    UNPACK_OVER
  }

  /// Each run has its own mix of actions, so that long sequences of a few kinds are common.
  public MigrationRun(Platform platform, Method method) {
    this.platform = platform;
    this.method = method;
    this.ledger = new Ledger(platform);
    actions.addAll(List.of(Action.OUTAGE, Action.FOLLOW_ADVICE));
    enableSome(EnumSet.range(Action.OUTAGE, Action.FOLLOW_ADVICE), 0.35);
    if (method == Method.PROMOTION) {
      actions.addAll(List.of(Action.PROMOTE, Action.PROMOTE));
      enableSome(EnumSet.range(Action.PROMOTE, Action.ADD_STANDBY), 0.5);
    }
    if (method == Method.IN_PLACE) { // it takes three members, which few other runs have
      enableSome(EnumSet.of(Action.ROLL_BACK_TWO_STARTS), 0.5);
    }
    if (method == Method.IN_PLACE || platform.hasRealEtcd()) {
      enableSome(
          EnumSet.range(Action.SWITCH, Action.UNPACK_OVER), method == Method.IN_PLACE ? 0.5 : 0.1);
    }
  }

  private void enableSome(Set<Action> candidates, double probability) {
    candidates.stream().filter(_ -> platform.chance(probability)).forEach(actions::add);
  }

  /// Runs the migration.
  ///
  /// @throws AssertionError for a violation, which can also occur on a forked thread
  public void run() {
    try {
      startSource();
      if (method == Method.PROMOTION) {
        addStandby();
        if (platform.chance(0.2)) {
          addStandby();
        }
      } else {
        perform(Action.SWITCH);
      }
      while (remainingActions > 0) {
        act();
      }
      finish();
    } finally {
      isOver = true;
      operators.forEach(operator -> operator.site().servers().forEach(Server::close));
    }
  }

  private Procedures addSite(double largeProbability, Optional<Site> source) {
    String name = String.valueOf((char) ('a' + operators.size()));
    Site site = new Site(platform, name, platform.chance(largeProbability) ? 3 : 1, source);
    operators.add(new Procedures(platform, ledger, site));
    for (Server server : site.servers()) {
      Prober prober = new Prober(platform, ledger, site, server);
      platform.fork(() -> {
        while (!isOver) {
          prober.probe();
          platform.sleep(platform.random().nextLong(100, 1_200));
        }
      });
    }
    return operators.getLast();
  }

  private void startSource() {
    Procedures source = addSite(method == Method.IN_PLACE ? 0.8 : 0.3, Optional.empty());
    Site site = source.site();
    site.setProgram(platform.hasRealEtcd() ? Program.ETCD : Program.KVORUM);
    requireSettled(site);
    source.saveBackup();
    if (method == Method.IN_PLACE && !platform.hasRealEtcd()) {
      revertAll(source, 1);
      requireSettled(site);
    }
    source.saveVolumes();
  }

  private static void requireSettled(Site site) {
    if (!site.settle(STARTUP_MILLIS)) {
      throw new AssertionError("LIVENESS: " + site + " does not start");
    }
  }

  private void addStandby() {
    if (operators.size() < 3) {
      Site source = platform.anyOf(operators).site();
      Procedures standby = addSite(0.25, Optional.of(source));
      platform.record(
          source.source().isPresent() ? "chained standby" : "standby", standby.site().toString());
      if (operators.size() == 2) {
        requireSettled(standby.site());
      } else {
        standby.site().settle(10_000);
      }
      standby.saveVolumes();
    }
  }

  private void act() {
    if (remainingActions-- > 0) {
      perform(platform.anyOf(actions));
    }
    platform.sleepUpTo(2_000);
    checkFences();
  }

  private void checkFences() {
    operators.subList(0, operators.size() - 1).forEach(Procedures::listAlarms);
  }

  private void actSeveralTimes() {
    for (int count = platform.random().nextInt(4); count > 0; count--) {
      act();
    }
  }

  private void perform(Action action) {
    platform.record("action " + action, "");
    Procedures first = operators.getFirst();
    Procedures any = platform.anyOf(operators);
    Procedures source = operators.size() == 3 && platform.chance(0.3) ? operators.get(1) : first;
    Site site = any.site();
    switch (action) {
      case OUTAGE -> outage(any);
      case ROLL_BACK_TWO_STARTS -> rollBackTwoStarts(any);
      case PARTITION -> during(site, Machine::isolate);
      case PAUSE -> during(site, Machine::pause);
      case SAVE -> {
        any.saveVolumes();
        any.saveBackup();
      }
      case WIPE -> restartAfter(site, victims(site), servers -> servers.forEach(site::wipe));
      case ROLL_BACK -> restartAfter(site, victims(site), servers -> any.rollBack(servers, false));
      case RESTORE -> restartAfter(site, site.servers(), _ -> any.restore());
      case COMPACT -> source.compact();
      case CHANGE_AUTH -> source.changeAuth();
      case FOLLOW_ADVICE -> followAdvice();
      case PROMOTE -> promote(anyStandby());
      case ABORT -> anyStandby().abort();
      case FORCE -> anyStandby().force();
      case KILL_COMMANDS -> operators.forEach(Procedures::killCommands);
      case DISARM -> source.disarm();
      case ADD_STANDBY -> addStandby();
      case SWITCH -> switchInPlace(first);
      case SWITCH_ONE -> switchOne(first);
      case START_ETCD -> switchTo(first.site(), Program.ETCD);
      case REVERT -> revertAll(first, 0.7);
      case UNPACK_OVER -> {
        first.rollBack(first.site().servers(), /* keepsOtherFiles= */ true);
        switchTo(first.site(), Program.ETCD);
      }
    }
  }

  private Procedures anyStandby() {
    return platform.anyOf(operators.subList(1, operators.size()));
  }

  private List<Server> victims(Site site) {
    return platform.shuffled(site.servers()).stream()
        .limit(platform.anyOf(List.of(1, 1, 1, 2, 3)))
        .toList();
  }

  private void promote(Procedures standby) {
    standby.promote(() -> cutOver(standby.site()));
    for (int remedies = platform.random().nextInt(3); remedies > 0; remedies--) {
      new Advice(platform, standby, standby.site().anyServer()).followAny();
    }
  }

  /// Acts while a promotion waits for its cutover, and returns whether the cutover has succeeded.
  ///
  /// Some cutovers only lift the fence, and succeed at once. The standby has then seen no late
  /// write, so nothing but the commit's confirmation keeps both clusters from accepting writes.
  private boolean cutOver(Site standby) {
    checkFences();
    if (platform.chance(0.25)) {
      sourceOf(standby).disarm();
      return true;
    }
    actBehind(standby);
    return platform.chance(0.5);
  }

  /// Acts while a site is down or waiting. For a standby, its source is the most likely target.
  private void actBehind(Site site) {
    if (site.source().isEmpty() || platform.chance(0.4)) {
      actSeveralTimes();
      return;
    }
    Procedures source = sourceOf(site);
    if (platform.chance(0.3)) {
      source.rollBack(source.site().servers(), false);
      source.site().startAll();
      platform.sleepUpTo(500);
    }
    for (Runnable step : List.<Runnable>of(source::disarm, source::churn, source::compact)) {
      if (platform.chance(0.6)) {
        step.run();
      }
    }
  }

  private Procedures sourceOf(Site standby) {
    return operators.stream()
        .filter(it -> standby.source().equals(Optional.of(it.site())))
        .findFirst()
        .orElseThrow();
  }

  private void during(Site site, Consumer<Machine> fault) {
    List<Server> victims = victims(site);
    platform.record("victims", victims.toString());
    victims.stream().map(Server::machine).forEach(fault);
    platform.sleepUpTo(6_000);
    actBehind(site);
    platform.record("heal", "");
    platform.heal();
  }

  private static void restartAfter(Site site, List<Server> servers, Consumer<List<Server>> change) {
    change.accept(servers);
    servers.forEach(site::start);
    site.awaitServing(servers, 4_000);
  }

  /// Rolls one server back to a copy from two starts ago. The peers can recognize such a rollback,
  /// so it must lose nothing.
  ///
  /// A missed rollback loses writes only if many things coincide, so this action arranges them
  /// instead of drawing each at random, as [#outage] does. The first server to stop misses some
  /// writes, the second loses them in the rollback, and these two then have time to form a quorum
  /// without the third. Meanwhile, the second is restarted until it has had more starts than the
  /// rollback took from it.
  private void rollBackTwoStarts(Procedures operator) {
    Site site = operator.site();
    for (int starts = 0; site.settle(10_000); starts++) {
      if (starts == 0) {
        operator.saveVolumes();
      } else if (starts == 2) {
        List<Server> order = stopInTurn(site);
        Server victim = order.get(order.size() / 2);
        operator.rollBack(List.of(victim), false);
        for (Server server : order) {
          startInCrashLoop(site, server, server.equals(victim) ? 4 : 0);
        }
        return;
      }
      site.stopAll();
    }
  }

  /// Stops all servers, and starts them again. Those that have missed writes tend to return first.
  private void outage(Procedures operator) {
    List<Server> order = stopInTurn(operator.site());
    Server victim = platform.chance(0.5) ? order.get(order.size() / 2) : platform.anyOf(order);
    actWhileDown(operator, victim);
    startInTurn(operator.site(), order, victim);
  }

  /// Stops the servers one after another, so that some miss writes, and returns them in that order.
  private List<Server> stopInTurn(Site site) {
    List<Server> order = platform.shuffled(site.servers());
    for (Server server : order) {
      server.stop();
      site.awaitServing(order, 2_000);
    }
    return order;
  }

  private void actWhileDown(Procedures operator, Server victim) {
    switch (platform.random().nextInt(operator.site().servers().size() > 1 ? 4 : 8)) {
      case 0 -> operator.site().wipe(victim);
      case 1 -> operator.rollBack(List.of(victim), false);
      default -> actBehind(operator.site());
    }
  }

  /// @param victim can be in a crash loop until it serves
  private void startInTurn(Site site, List<Server> likelyOrder, Server victim) {
    for (Server server : platform.chance(0.6) ? likelyOrder : platform.shuffled(likelyOrder)) {
      startInCrashLoop(site, server, server.equals(victim) && platform.chance(0.6) ? 2 : 0);
    }
  }

  /// Starts a server, and restarts it while it does not serve, as a failing liveness probe would.
  private static void startInCrashLoop(Site site, Server server, int maxRestarts) {
    site.start(server);
    site.awaitServing(List.of(server), 3_000);
    for (int restarts = 0; restarts < maxRestarts && !server.hasServedSince(0); restarts++) {
      server.kill();
      site.start(server);
      site.awaitServing(List.of(server), 3_000);
    }
  }

  private static void switchTo(Site site, Program program) {
    site.stopAll();
    site.setProgram(program);
    site.startAll();
    site.awaitServing(site.servers(), 10_000);
  }

  private void switchInPlace(Procedures operator) {
    Site site = operator.site();
    if (platform.chance(0.5)) {
      switchTo(site, Program.KVORUM);
      return;
    }
    site.stopAll();
    site.setProgram(Program.KVORUM);
    site.startAll();
    String step = platform.chance(0.6) ? SWITCH_STEPS.getLast() : platform.anyOf(SWITCH_STEPS);
    int count = Math.min(site.servers().size(), platform.anyOf(List.of(1, 2, 2, 3)));
    SequencedSet<Server> order = new LinkedHashSet<>(); // in which they reach the step
    platform.await(
        10_000,
        () -> {
          site.servers().stream()
              .filter(it -> it.log().contains(step) || it.hasServedSince(0))
              .forEach(order::add);
          return order.size() >= count;
        });
    site.servers().forEach(Server::kill);
    order.addAll(site.servers());
    Server victim = platform.chance(0.6) ? order.getFirst() : platform.anyOf(site.servers());
    if (order.size() > 1 && platform.chance(0.4)) {
      site.wipe(victim);
    } else {
      actWhileDown(operator, victim);
    }
    startInTurn(site, List.copyOf(order), victim);
  }

  private void switchOne(Procedures operator) {
    Server server = platform.anyOf(operator.site().servers());
    Program other = server.program() == Program.ETCD ? Program.KVORUM : Program.ETCD;
    server.stop();
    if (other == Program.ETCD && platform.chance(0.7)) {
      operator.revert(server);
    }
    operator.site().start(server, other, Map.of());
  }

  /// @param diligence the probability that the operator heeds a refusal
  private void revertAll(Procedures operator, double diligence) {
    operator.site().stopAll();
    Optional<Server> origin = Optional.of(platform.anyOf(operator.site().servers()));
    do {
      origin = operator.revertAll(origin.orElseThrow());
    } while (origin.isPresent() && platform.chance(diligence));
    switchTo(operator.site(), Program.ETCD);
  }

  private void followAdvice() {
    for (Procedures operator : platform.shuffled(operators)) {
      for (Server server : platform.shuffled(operator.site().servers())) {
        if (new Advice(platform, operator, server).followAny()) {
          return;
        }
      }
    }
  }

  /// Completes the migration as far as possible, which exposes any loss that is still hidden.
  private void finish() {
    platform.record("the faults have ended", "");
    platform.heal();
    Site source = operators.getFirst().site();
    if (method == Method.IN_PLACE
        && (source.program() == Program.ETCD
            || source.servers().stream().anyMatch(it -> it.program() == Program.ETCD))) {
      switchTo(source, Program.KVORUM);
    }
    operators.forEach(operator -> operator.site().startAll());
    if (method == Method.PROMOTION) {
      Procedures standby = anyStandby();
      standby.site().awaitServing(standby.site().servers(), 5_000);
      standby.promote(() -> true);
    }
    for (int remedies = 0; remedies < 3; remedies++) {
      long startMillis = platform.nowMillis() + 1_000;
      if (platform.await(6_000, () -> ledger.hasAcknowledgedSince(startMillis))) {
        platform.record("run that ends with a primary", "");
        return;
      }
      followAdvice();
    }
    boolean isDamaged = operators.stream().anyMatch(it -> it.site().isDamagedSince(0));
    platform.record("run that ends without a primary" + (isDamaged ? ", after damage" : ""), "");
  }
}
