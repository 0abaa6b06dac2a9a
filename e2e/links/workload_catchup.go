package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// retainedEntries is how much of the log the members keep in a case with a snapshot.
const retainedEntries = 100

// prepareJoin adds a learner, which starts together with the other workloads.
func (g *group) prepareJoin() (job, error) {
	joiner := g.Members
	err := g.retry(func(ctx context.Context) error {
		_, err := g.operator.MemberAddAsLearner(ctx, []string{g.peerURL(joiner)})
		if errors.Is(err, rpctypes.ErrPeerURLExist) {
			return nil // an earlier attempt has succeeded
		}
		return err
	})
	if err != nil {
		return job{}, fmt.Errorf("adding a learner: %w", err)
	}
	return g.catchUp(joiner, g.initialCluster(0, joiner), "--initial-cluster-state=existing")
}

// prepareSnapshot stops the last member, and writes more entries than the others retain. The member restarts together with the
// other workloads.
func (g *group) prepareSnapshot() (job, error) {
	last := g.Members - 1
	if err := g.retry(g.members[last].stop); err != nil {
		return job{}, err
	}
	err := g.retryEach(4*retainedEntries, func(ctx context.Context, _ int) error {
		_, err := g.operator.Put(ctx, g.prefix, "")
		return err
	})
	if err != nil {
		return job{}, fmt.Errorf("writing past a stopped member: %w", err)
	}
	return g.catchUp(last, g.initialCluster(0, last))
}

// prepareStandby starts a standby of one member, behind the peer link. etcd has no standby, so a learner stands in for it: that
// also copies the store over this link, and then follows it.
func (g *group) prepareStandby() (job, error) {
	if g.spec.Server == Etcd {
		return g.prepareJoin()
	}
	var source []string
	for i := range g.Members {
		source = append(source, g.clientURL(i))
	}
	flags := []string{g.initialCluster(g.Members, g.Members), "--standby-of=" + strings.Join(source, ",")}
	if g.TLS {
		flags = append(flags, "--standby-cacert="+g.certificate.file)
	}
	return g.catchUp(g.Members, flags...)
}

// catchUp returns a job that starts a member. Within the timeout, that member must serve the revision that the cluster had at its
// start. It must do the same for the revision at the end of the case.
func (g *group) catchUp(member int, flags ...string) (job, error) {
	observer, err := g.newOperator(member)
	if err != nil {
		return job{}, err
	}
	reachCurrentRevision := func(ctx context.Context) error {
		current, err := g.operator.Get(ctx, "/none", clientv3.WithSerializable())
		if err != nil {
			return err
		}
		return poll(ctx, func(ctx context.Context) error {
			observer.ActiveConnection().ResetConnectBackoff()
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			copied, err := observer.Get(ctx, "/none", clientv3.WithSerializable())
			if err == nil && copied.Header.Revision < current.Header.Revision {
				return errors.New("the member is still behind")
			}
			return err
		})
	}
	caughtUp := false
	return job{
		run: func(time.Time) {
			if err := g.startMember(member, flags...); err != nil {
				g.abort(err)
			}
			caughtUp = g.timed(reachCurrentRevision)
		},
		check: func() {
			if caughtUp && g.timed(reachCurrentRevision) {
				g.noteSnapshot(observer)
			}
		},
	}, nil
}

var snapshotReceived = regexp.MustCompile(`(?m)^etcd_network_snapshot_receive_success\S* [1-9]`)

// noteSnapshot shows whether the member has needed a snapshot, which is up to the server.
func (g *group) noteSnapshot(observer *client) {
	ctx, cancel := context.WithTimeout(g.ctx, setupTimeout.duration())
	defer cancel()
	if metrics, err := observer.request(ctx, http.MethodGet, "/metrics", nil); err == nil && snapshotReceived.Match(metrics) {
		g.note("sent a snapshot")
	}
}
