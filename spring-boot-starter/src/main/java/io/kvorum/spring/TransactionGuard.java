package io.kvorum.spring;

import java.util.ArrayList;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/// Runs a check before a transaction commits, and rolls it back if the check throws. An interrupt
/// alone would commit half a job, because Spring commits after a checked exception or an early
/// return. Requires `spring-tx`.
record TransactionGuard(Runnable check)
    implements TransactionExecutionListener, TransactionSynchronization {
  /// Guards all of the application's transactions.
  void addToManagers(ListableBeanFactory beans) {
    for (PlatformTransactionManager manager :
        BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, PlatformTransactionManager.class)
            .values()) {
      if (!(manager instanceof ConfigurableTransactionManager configurable)) {
        throw new IllegalStateException(
            "to roll back @LeaderOnly methods, kvorum.election requires a"
                + " ConfigurableTransactionManager, but found "
                + manager.getClass().getName());
      }
      var listeners = new ArrayList<>(configurable.getTransactionExecutionListeners());
      listeners.add(this);
      configurable.setTransactionExecutionListeners(listeners);
    }
  }

  /// Guards the calling thread's transaction, if it has one.
  void addToCurrentTransaction() {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
  }

  @Override
  public void beforeCommit(TransactionExecution transaction) {
    check.run();
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    check.run();
  }
}
