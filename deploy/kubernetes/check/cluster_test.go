package chart

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const maxPods = 4

// cluster stands in for Kubernetes, and runs the chart's unmodified scripts with the launcher in $KVORUM. A pod is a process with its
// own loopback address, which a hosts file maps to its name. As with the headless service, names resolve whether or not a pod is
// ready. The service for clients routes to one pod, at first pod 0. The bootstrap is never recorded, as if Helm had skipped the hooks.
type cluster struct {
	t         *testing.T
	directory string
	subnet    int
	template  corev1.Container
	pods      map[int]*exec.Cmd
}

type member struct {
	ID        string
	Name      string
	IsLearner bool
}

// newCluster returns a cluster in 127.0.subnet.0/24 that has no pods yet.
func newCluster(t *testing.T, subnet int, chartValues values) *cluster {
	if os.Getenv("KVORUM") == "" {
		t.Skip("KVORUM does not name a launcher")
	}
	t.Parallel()
	c := &cluster{t: t, directory: t.TempDir(), subnet: subnet, pods: map[int]*exec.Cmd{}}
	c.apply(mustRender(t, chartValues))
	c.routeServiceTo(0)
	check(t, os.WriteFile(c.path("kvorum"), []byte("#!/bin/bash\nexec \"$KVORUM\" \"${@//0.0.0.0/$POD_IP}\"\n"), 0o700))
	// Bash does not read the hosts file. Its probes reach the service, and no pod.
	check(t, os.WriteFile(c.path("timeout"), []byte("#!/bin/bash\n[[ $4 == */blue-kvorum.prod.svc/* ]]\n"), 0o700))
	t.Cleanup(func() {
		for pod := range c.pods {
			c.kill(pod)
		}
		for pod := 0; pod < maxPods && t.Failed(); pod++ {
			t.Logf("pod %d:\n%s", pod, c.log(pod))
		}
	})
	return c
}

// apply sets the template of the pods that start from now on, and writes the files of the generated secret.
func (c *cluster) apply(release objects) {
	c.template = release.set.Spec.Template.Spec.Containers[0]
	if release.secret != nil {
		for name, content := range release.secret.Data {
			check(c.t, os.WriteFile(c.path(name), content, 0o600))
		}
	}
}

func (c *cluster) routeServiceTo(target int) {
	hosts := "127.0.0.1 localhost\n" + c.address(target) + " blue-kvorum.prod.svc\n"
	for pod := range maxPods {
		hosts += fmt.Sprintf("%s blue-kvorum-%d.blue-kvorum-peers.prod.svc\n", c.address(pod), pod)
	}
	check(c.t, os.WriteFile(c.path("hosts.new"), []byte(hosts), 0o600))
	check(c.t, os.Rename(c.path("hosts.new"), c.path("hosts")))
}

func (c *cluster) enableAuth() {
	c.post(0, "auth/user/add", `{"name": "root", "password": "secret"}`)
	c.post(0, "auth/role/add", `{"name": "root"}`)
	c.post(0, "auth/user/grant", `{"user": "root", "role": "root"}`)
	c.post(0, "auth/enable", `{}`)
}

// install starts three pods, and stores a key.
func install(t *testing.T, subnet int) *cluster {
	c := newCluster(t, subnet, values{"rootSecret": "admin", "archive": values{"size": ""}})
	c.start(0, 1, 2)
	c.awaitReady(0, 1, 2)
	c.post(0, "kv/put", `{"key": "a2V5", "value": "a2VwdA=="}`)
	return c
}

func TestLostVolumes(t *testing.T) {
	c := install(t, 79)
	c.enableAuth()
	before := c.members()

	t.Log("one volume is deleted")
	c.wipe(1)
	c.start(1)
	c.awaitReady(1)

	after := c.members()
	same(t, "number of members", len(after), 3)
	for _, member := range after {
		same(t, member.Name+" is unchanged", slices.Contains(before, member), member.Name != "blue-kvorum-1")
		same(t, member.Name+" is a learner", member.IsLearner, false)
	}
	c.checkData(1)

	t.Log("two volumes are deleted")
	c.wipe(1, 2)
	c.start(1, 2)
	c.awaitWaiting("a quorum of the other voters", 1, 2)

	t.Log("the survivor goes down, and is the only member that does not report an empty volume")
	c.kill(0)
	c.awaitWaiting("blue-kvorum-0.blue-kvorum-peers.prod.svc:2380 to confirm that the cluster is new", 1, 2)
}

func TestScalingAndRemoval(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a dozen processes")
	}
	c := install(t, 80)

	t.Log("the cluster is scaled up, down and up again")
	c.start(3)
	c.awaitReady(3)
	c.kill(3)
	c.run(mustRender(t, values{}).removal.Spec.Template.Spec.Containers[0].Command...)
	same(t, "number of members", len(c.members()), 3)
	c.start(3)
	c.awaitReady(3)

	t.Log("all pods restart at once, so that the service has no endpoints")
	for pod := range maxPods {
		c.kill(pod)
	}
	c.start(1, 2, 3)
	c.awaitReady(1, 2, 3)
	c.start(0)
	c.awaitReady(0)

	for _, pod := range []int{3, 2} {
		t.Log("an operator removes pod", pod, "and later adds it again")
		name := fmt.Sprintf("blue-kvorum-%d", pod)
		members := c.members()
		id := members[slices.IndexFunc(members, func(m member) bool { return m.Name == name })].ID
		c.wipe(pod)
		c.post(0, "cluster/member/remove", fmt.Sprintf(`{"ID": "%s"}`, id))
		c.start(pod)
		c.awaitWaiting("an operator", pod)
		same(t, "number of members", len(c.members()), 3)

		c.post(0, "cluster/member/add", `{"peerURLs": ["https://`+name+`.blue-kvorum-peers.prod.svc:2380"]}`)
		c.awaitReady(pod)
		c.checkData(pod)
	}
}

func (c *cluster) address(pod int) string { return fmt.Sprintf("127.0.%d.%d", c.subnet, pod+1) }

func (c *cluster) path(name string) string { return filepath.Join(c.directory, name) }

func (c *cluster) volume(pod int) string { return c.path(fmt.Sprint("volume-", pod)) }

// log returns the output of a pod's latest container.
func (c *cluster) log(pod int) string {
	text, _ := os.ReadFile(c.volume(pod) + ".log")
	return string(text)
}

func (c *cluster) command(arguments ...string) *exec.Cmd {
	command := exec.Command(arguments[0], arguments[1:]...)
	command.Env = []string{
		"PATH=" + c.directory + ":" + os.Getenv("PATH"),
		"KVORUM=" + os.Getenv("KVORUM"),
		"KVORUM_JAVA_OPTS=-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + c.path("hosts"),
	}
	return command
}

// run runs a command to its end, as if in pod 0, and returns its output.
func (c *cluster) run(arguments ...string) string {
	c.t.Helper()
	command := c.command(arguments...)
	command.Env = append(command.Env, "HOSTNAME=blue-kvorum-0")
	command.Dir = c.volume(0)
	check(c.t, os.MkdirAll(command.Dir, 0o700))
	said, err := command.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%v\n%s", err, said)
	}
	return string(said)
}

func (c *cluster) start(pods ...int) {
	secret := map[string]string{"username": "root", "password": "secret"}
	for _, pod := range pods {
		command := c.command(slices.Concat(c.template.Command, c.template.Args)...)
		command.Env = append(command.Env, fmt.Sprint("HOSTNAME=blue-kvorum-", pod), "POD_IP="+c.address(pod))
		for _, variable := range c.template.Env {
			if variable.ValueFrom == nil {
				command.Env = append(command.Env, variable.Name+"="+strings.Replace(variable.Value, "/etc/kvorum/peer", c.directory, 1))
			} else if reference := variable.ValueFrom.SecretKeyRef; reference != nil {
				command.Env = append(command.Env, variable.Name+"="+secret[reference.Key])
			}
		}
		check(c.t, os.MkdirAll(c.volume(pod), 0o700))
		log, err := os.Create(c.volume(pod) + ".log")
		check(c.t, err)
		command.Dir, command.Stdout, command.Stderr = c.volume(pod), log, log
		command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		check(c.t, command.Start())
		check(c.t, log.Close())
		c.pods[pod] = command
	}
}

func (c *cluster) kill(pod int) {
	check(c.t, syscall.Kill(-c.pods[pod].Process.Pid, syscall.SIGKILL))
	_ = c.pods[pod].Wait() // reports the signal
	delete(c.pods, pod)
}

// wipe deletes pods and their volumes.
func (c *cluster) wipe(pods ...int) {
	for _, pod := range pods {
		c.kill(pod)
		check(c.t, os.RemoveAll(c.volume(pod)))
	}
}

// request returns the body of the response, and whether the request has succeeded.
func (c *cluster) request(method string, pod int, portAndPath, body, token string) (string, bool) {
	request, err := http.NewRequest(method, "http://"+c.address(pod)+portAndPath, strings.NewReader(body))
	check(c.t, err)
	request.Close = true
	if token != "" {
		request.Header.Set("Authorization", token)
	}
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return err.Error(), false
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err == nil && response.StatusCode == http.StatusOK
}

// post calls the JSON API, as root if authentication is enabled, until the call succeeds.
func (c *cluster) post(pod int, method, body string) (response string) {
	c.t.Helper()
	c.await(method, func() (ok bool) {
		var session struct{ Token string }
		if text, ok := c.request("POST", pod, ":2379/v3/auth/authenticate", `{"name": "root", "password": "secret"}`, ""); ok {
			check(c.t, json.Unmarshal([]byte(text), &session))
		}
		response, ok = c.request("POST", pod, ":2379/v3/"+method, body, session.Token)
		return ok
	})
	return response
}

func (c *cluster) checkData(pod int) {
	c.t.Helper()
	if response := c.post(pod, "kv/range", `{"key": "a2V5"}`); !strings.Contains(response, "a2VwdA==") {
		c.t.Errorf("pod %d has lost the key: %s", pod, response)
	}
}

func (c *cluster) members() []member {
	var list struct{ Members []member }
	check(c.t, json.Unmarshal([]byte(c.post(0, "cluster/member/list", `{"linearizable": true}`)), &list))
	return list.Members
}

func (c *cluster) isReady(pod int) bool {
	_, ok := c.request("GET", pod, ":2381"+c.template.ReadinessProbe.HTTPGet.Path, "", "")
	return ok
}

func (c *cluster) awaitReady(pods ...int) {
	c.t.Helper()
	for _, pod := range pods {
		c.await(fmt.Sprint("pod ", pod, " to be ready"), func() bool { return c.isReady(pod) })
	}
}

// awaitWaiting checks that pods log a reason not to start, and are not ready.
func (c *cluster) awaitWaiting(reason string, pods ...int) {
	c.t.Helper()
	for _, pod := range pods {
		c.await(fmt.Sprint("pod ", pod, " to log: ", reason), func() bool { return strings.Contains(c.log(pod), reason) })
		same(c.t, "readiness of a waiting pod", c.isReady(pod), false)
	}
}

func (c *cluster) await(what string, condition func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !condition(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			c.t.Fatal("timed out waiting for ", what)
		}
	}
}
