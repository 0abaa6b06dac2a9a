package chart

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// plaintextRelease returns a ready release from a chart that knew neither generated certificates nor network policies.
func plaintextRelease(t *testing.T, replicas int) *objects {
	release := mustRender(t, values{"replicas": replicas, "initialMembers": replicas, "peerTls": false, "networkPolicy": false})
	delete(release.set.Annotations, "networkPolicy")
	release.records[0].Data = map[string]string{"done": "true"}
	release.set.Status.ReadyReplicas = int32(replicas)
	return &release
}

func mustUpgrade(t *testing.T, before *objects, set values) objects {
	t.Helper()
	found, err := render(t, before, set)
	check(t, err)
	return found
}

func TestNewReleaseProtectsThePeerPort(t *testing.T) {
	found := mustRender(t, values{"clientTlsSecret": "clients", "rootSecret": "admin"})

	if found.secret == nil || found.policy == nil {
		t.Fatalf("secret: %v, policy: %v", found.secret != nil, found.policy != nil)
	}
	pod := found.set.Spec.Template
	same(t, "mounted secret", pod.Spec.Volumes[1].Secret.SecretName, found.secret.Name)
	same(t, "protected pods", found.policy.Spec.PodSelector.MatchLabels, pod.Labels)
	sources := map[int32]string{}
	for _, rule := range found.policy.Spec.Ingress {
		for _, port := range rule.Ports {
			sources[port.Port.IntVal] = "anyone"
			for _, peer := range rule.From {
				same(t, "namespace", peer.NamespaceSelector, (*metav1.LabelSelector)(nil))
				same(t, "admitted pods", peer.PodSelector.MatchLabels, pod.Labels)
				sources[port.Port.IntVal] = "members"
			}
		}
	}
	same(t, "sources", sources, map[int32]string{2379: "anyone", 2380: "members", 2381: "anyone"})
}

// With --reuse-values, Helm leaves out the defaults of values that the installed chart did not have.
func TestUpgradeOrReinstallKeepsWhatTheClusterHas(t *testing.T) {
	for name, before := range map[string]*objects{"old": plaintextRelease(t, 3), "new": new(mustRender(t, values{}))} {
		for _, set := range []values{{}, {"peerTls": nil, "networkPolicy": nil}} {
			upgraded := mustUpgrade(t, before, set)
			again := mustUpgrade(t, &upgraded, set)
			orphaned := mustUpgrade(t, &objects{records: before.records, secret: before.secret}, set)
			reinstalled := mustUpgrade(t, &objects{records: before.records}, set)

			for _, after := range []objects{upgraded, again, orphaned, reinstalled} {
				same(t, name+": pod", after.set.Spec.Template, before.set.Spec.Template)
				same(t, name+": policy", after.policy, before.policy)
			}
			same(t, name+": secret", []*corev1.Secret{upgraded.secret, again.secret, orphaned.secret}, []*corev1.Secret{before.secret, before.secret, before.secret})
		}
	}
}

func TestSwitchWaitsUntilTheURLIsRecorded(t *testing.T) {
	container := mustUpgrade(t, plaintextRelease(t, 3), values{"peerTls": true}).set.Spec.Template.Spec.Containers[0]

	said, _ := runIn(t, t.TempDir(), container, "HOSTNAME=blue-kvorum-2", "FORMED=true") // the member list is denied

	if strings.Contains(said, "kvorum server") || !strings.Contains(said, "rootSecret") {
		t.Error(said)
	}
}

func TestJobSwitchesAnOnlyMember(t *testing.T) {
	set := values{"replicas": 1, "initialMembers": 1, "peerTls": true}
	container := mustUpgrade(t, plaintextRelease(t, 1), set).removal.Spec.Template.Spec.Containers[0]

	said := run(t, container, "MEMBERS=a0, started, blue-kvorum-0, http://blue-kvorum-0.blue-kvorum-peers.prod.svc:2380, , false")

	if !strings.HasSuffix(said, "member update a0 --peer-urls=https://blue-kvorum-0.blue-kvorum-peers.prod.svc:2380\n") {
		t.Error(said)
	}
}

func TestSwitchToPeerTLS(t *testing.T) {
	set := values{"rootSecret": "admin", "archive": values{"size": ""}, "peerTls": false}
	c := newCluster(t, 82, set)
	c.start(0, 1, 2)
	c.awaitReady(0, 1, 2)
	c.post(0, "kv/put", `{"key": "a2V5", "value": "a2VwdA=="}`)
	c.enableAuth()
	before := mustRender(t, set)
	before.set.Status.ReadyReplicas = 3
	same(t, "the peer port responds to a stranger", c.answersStranger(0), true)

	t.Log("the pods restart one at a time, as in a rollout")
	set["peerTls"] = true
	c.apply(mustUpgrade(t, &before, set))
	for pod := 2; pod >= 0; pod-- {
		c.routeServiceTo((pod + 1) % 3)
		c.kill(pod)
		c.start(pod)
		c.awaitReady(pod)
		c.post(pod, "kv/put", `{"key": "bW9yZQ=="}`)
	}

	same(t, "number of https peer URLs", strings.Count(c.post(0, "cluster/member/list", `{"linearizable": true}`), "https://"), 3)
	t.Log("all pods restart at once, so that no plaintext connection is left")
	for pod := range 3 {
		c.kill(pod)
	}
	c.start(0, 1, 2)
	c.awaitReady(0, 1, 2)
	for pod := range 3 {
		c.checkData(pod)
		same(t, "the peer port responds to a stranger", c.answersStranger(pod), false)
	}
}

// answersStranger returns whether the peer port lists the members to a client without a certificate, with or without TLS.
func (c *cluster) answersStranger(pod int) bool {
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer client.CloseIdleConnections()
	for _, scheme := range []string{"http", "https"} {
		if response, err := client.Get(fmt.Sprintf("%s://%s:2380/members", scheme, c.address(pod))); err == nil {
			check(c.t, response.Body.Close())
			if response.StatusCode == http.StatusOK {
				return true
			}
		}
	}
	return false
}
